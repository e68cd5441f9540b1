package io.kvorum.node.server.cluster.raftsnapshot;

import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.WRITE;

import io.grpc.StatusRuntimeException;
import io.kvorum.node.datadir.StateDirectory;
import io.kvorum.node.proto.peer.FileChunk;
import io.kvorum.node.proto.peer.ReadFileRequest;
import io.kvorum.node.proto.peer.SnapshotFile;
import io.kvorum.node.proto.peer.SnapshotManifest;
import io.kvorum.node.storage.rocksdb.RocksStore;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.function.Function;
import java.util.stream.Stream;

/// Copies the files of a snapshot into a directory, and reuses the tables of earlier attempts.
///
/// A file gets its name only when it is complete, verified and synced. So after any crash, a table
/// with the right name has the right content.
///
/// @param directory holds only files of the manifest's origin, and RocksDB has never opened it
record SnapshotFiles(
    Path directory,
    SnapshotManifest manifest,
    Function<ReadFileRequest, Iterator<FileChunk>> leader) {
  /// While one file is verified or synced, the others keep the network and both disks busy.
  private static final int FILES_AT_ONCE = 3;

  /// A sync of the log may have to wait for this much of each file.
  private static final long MAX_UNSYNCED_BYTES = 4 << 20;

  /// After this many consecutive attempts without progress, the leader is notified and offers
  /// again.
  private static final int MAX_ATTEMPTS_WITHOUT_PROGRESS = 5;

  private static final long RETRY_MILLIS = 300;

  /// Deletes all but the tables that the snapshot has too, and returns the files that are missing.
  List<SnapshotFile> prepare() throws IOException {
    var missing = new LinkedHashMap<Path, SnapshotFile>();
    manifest.getFilesList().forEach(file -> missing.put(path(file), file));
    try (Stream<Path> present = Files.list(Files.createDirectories(directory))) {
      for (Path path : present.toList()) {
        SnapshotFile wanted = missing.get(path);
        if (wanted != null && RocksStore.isTable(path) && Files.size(path) == wanted.getSize()) {
          missing.remove(path);
        } else {
          Files.delete(path);
        }
      }
    }
    return List.copyOf(missing.values());
  }

  private Path path(SnapshotFile file) {
    return directory.resolve(Path.of(file.getName()).getFileName());
  }

  /// Fetches files durably. Nothing writes to the directory once this has returned or failed.
  void fetch(List<SnapshotFile> files) throws IOException, InterruptedException {
    try (var threads =
        Executors.newFixedThreadPool(
            FILES_AT_ONCE, Thread.ofPlatform().name("snapshot-file").daemon().factory())) {
      try {
        var fetches = new ArrayList<CompletableFuture<?>>();
        files.forEach(file -> fetches.add(CompletableFuture.runAsync(() -> fetch(file), threads)));
        for (CompletableFuture<?> fetch : fetches) {
          fetch.get();
        }
      } catch (ExecutionException failed) {
        throw new IOException(failed.getCause());
      } finally {
        threads.shutdownNow();
      }
    }
    StateDirectory.sync(directory);
  }

  private void fetch(SnapshotFile file) {
    Path part = Path.of(path(file) + ".part");
    try {
      try (FileChannel channel = FileChannel.open(part, CREATE_NEW, WRITE)) {
        receiveAll(file, channel);
        channel.force(true);
      }
      Files.move(part, path(file), ATOMIC_MOVE);
    } catch (IOException | InterruptedException failure) {
      throw new CompletionException(failure);
    }
  }

  /// All bytes are not enough: the call must succeed, because the leader verifies a table last.
  private void receiveAll(SnapshotFile file, FileChannel channel)
      throws IOException, InterruptedException {
    int fruitless = 0;
    while (true) {
      long before = channel.position();
      try {
        receive(file, channel);
        return;
      } catch (StatusRuntimeException broken) {
        fruitless = channel.position() > before ? 0 : fruitless + 1;
        if (fruitless > MAX_ATTEMPTS_WITHOUT_PROGRESS) {
          throw new IOException("fetching %s makes no progress".formatted(file.getName()), broken);
        }
        Thread.sleep(RETRY_MILLIS);
      }
    }
  }

  private void receive(SnapshotFile file, FileChannel channel) throws IOException {
    long synced = channel.position();
    Iterator<FileChunk> chunks =
        leader.apply(
            ReadFileRequest.newBuilder()
                .setSnapshotId(manifest.getSnapshotId())
                .setName(file.getName())
                .setOffset(channel.position())
                .build());
    while (chunks.hasNext()) {
      FileChunk chunk = chunks.next();
      if (chunk.getOffset() != channel.position()
          || SnapshotSender.crc(chunk.getData()) != chunk.getCrc()) {
        throw new IOException("received a damaged chunk of %s".formatted(file.getName()));
      }
      var data = chunk.getData().asReadOnlyByteBuffer();
      while (data.hasRemaining()) {
        channel.write(data);
      }
      if (channel.position() - synced >= MAX_UNSYNCED_BYTES) {
        channel.force(false);
        synced = channel.position();
      }
    }
    if (channel.position() != file.getSize()) {
      throw new IOException("%s does not have the announced size".formatted(file.getName()));
    }
  }
}
