package io.kvorum.node.datadir;

import io.kvorum.node.core.raft.LogPosition;
import io.kvorum.node.net.files.FileTree;
import io.kvorum.node.storage.rocksdb.StoreFailure;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// The state's directory. It has one subdirectory per generation, and the newest is current.
///
/// A received snapshot becomes the next generation by one rename, so a crash leaves either the old
/// state or the new one. The old one may still have readers, and is deleted later or at the next
/// start. An installed generation has a marker file until the log is reset to follow it.
public final class StateDirectory {
  private static final String PREFIX = "generation-";

  /// A literal, because formatting would load locale data on every first start.
  private static final String FIRST = PREFIX + "00000001";

  /// The marker file. It holds the term and index of the installed snapshot.
  private static final String MARK = "INSTALLED";

  private final Path directory;

  public StateDirectory(Path directory) {
    this.directory = directory;
  }

  /// Returns the newest generation, creating one if necessary, and deletes older ones.
  public Path newest() {
    List<Path> generations = generations();
    if (generations.isEmpty()) {
      Path first = directory.resolve(FIRST);
      run("create " + first, () -> Files.createDirectories(first));
      sync(directory);
      return first;
    }
    generations.subList(0, generations.size() - 1).forEach(StateDirectory::delete);
    return generations.getLast();
  }

  /// Returns the newest generation, if there is one, and changes nothing.
  public Optional<Path> findNewest() {
    List<Path> generations = Files.isDirectory(directory) ? generations() : List.of();
    return generations.isEmpty() ? Optional.empty() : Optional.of(generations.getLast());
  }

  /// Marks a directory and makes it the newest generation. It must be complete, synced and on the
  /// same file system.
  public Path install(Path received, LogPosition position) {
    mark(received, position);
    List<Path> generations = generations();
    long next = generations.isEmpty() ? 1 : number(generations.getLast()) + 1;
    Path target = directory.resolve(PREFIX + "%08d".formatted(next));
    run(
        "rename " + received + " to " + target,
        () -> Files.move(received, target, StandardCopyOption.ATOMIC_MOVE));
    sync(directory);
    return target;
  }

  private static void mark(Path received, LogPosition position) {
    Path mark = received.resolve(MARK);
    run(
        "write " + mark,
        () -> {
          try (FileChannel channel =
              FileChannel.open(mark, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            String text = position.term() + " " + position.index() + "\n";
            var bytes = ByteBuffer.wrap(text.getBytes(StandardCharsets.US_ASCII));
            while (bytes.hasRemaining()) {
              channel.write(bytes);
            }
            channel.force(true);
          }
        });
    sync(received);
  }

  /// Returns the position of the snapshot that a generation was installed from, if it is still
  /// marked.
  public static Optional<LogPosition> installedAt(Path generation) {
    Path mark = generation.resolve(MARK);
    if (!Files.exists(mark)) {
      return Optional.empty();
    }
    try {
      String[] numbers = Files.readString(mark).strip().split(" ", 2);
      return Optional.of(
          new LogPosition(Long.parseLong(numbers[0]), Long.parseLong(numbers[numbers.length - 1])));
    } catch (IOException failure) {
      throw new UncheckedIOException("cannot read " + mark, failure);
    } catch (NumberFormatException damaged) {
      throw new StoreFailure(StoreFailure.Kind.DAMAGED, mark + " is damaged", damaged);
    }
  }

  /// Removes the mark of a generation, durably.
  public static void unmark(Path generation) {
    Path mark = generation.resolve(MARK);
    run("delete " + mark, () -> Files.deleteIfExists(mark));
    sync(generation);
  }

  private List<Path> generations() {
    try (Stream<Path> entries = Files.list(directory)) {
      return entries
          .filter(path -> path.getFileName().toString().startsWith(PREFIX))
          .sorted()
          .toList();
    } catch (IOException failure) {
      throw new UncheckedIOException("cannot list " + directory, failure);
    }
  }

  private static long number(Path generation) {
    return Long.parseLong(generation.getFileName().toString().substring(PREFIX.length()));
  }

  /// Syncs a directory, which makes its entries durable.
  public static void sync(Path directory) {
    run(
        "sync " + directory,
        () -> {
          try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
            channel.force(true);
          }
        });
  }

  /// Deletes a directory recursively.
  public static void delete(Path tree) {
    run("delete " + tree, () -> FileTree.delete(tree));
  }

  private interface Action {
    void run() throws IOException;
  }

  private static void run(String operation, Action action) {
    try {
      action.run();
    } catch (IOException failure) {
      throw new UncheckedIOException("cannot " + operation, failure);
    }
  }
}
