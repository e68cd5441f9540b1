package io.kvorum.node.storage.log;

import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import io.kvorum.node.core.disk.Shortage;
import io.kvorum.node.core.log.DiskFailedException;
import io.kvorum.node.core.log.DiskFullException;
import io.kvorum.node.core.log.SegmentFile;
import io.kvorum.node.core.log.SegmentFiles;
import io.kvorum.node.storage.disk.DiskReserve;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A directory of the file system. Threads that use its files must not be interrupted, because an
/// interrupt closes the `FileChannel`.
public final class SegmentDirectory implements SegmentFiles {

  /// The log holds all keys and password hashes, and other users may have access to its directory.
  private static final FileAttribute<Set<PosixFilePermission>> PRIVATE =
      PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"));

  private static final String OVER_QUOTA = "quota exceeded";

  private final Path directory;
  private final boolean writable;
  private final Predicate<Shortage> awaitRoom;

  /// The directory must exist.
  public SegmentDirectory(Path directory) {
    this(directory, _ -> false);
  }

  /// @param awaitRoom see [#awaitRoom]
  public SegmentDirectory(Path directory, Predicate<Shortage> awaitRoom) {
    this(directory, true, awaitRoom);
  }

  private SegmentDirectory(Path directory, boolean writable, Predicate<Shortage> awaitRoom) {
    this.awaitRoom = awaitRoom;
    this.directory = directory;
    this.writable = writable;
  }

  /// A directory whose files are opened for reading only, as on a read-only mount.
  public static SegmentDirectory forReading(Path directory) {
    return new SegmentDirectory(directory, false, _ -> false);
  }

  @Override
  public String path() {
    return directory.toString();
  }

  @Override
  public List<String> names() {
    try (Stream<Path> files = Files.list(directory)) {
      return files.map(file -> file.getFileName().toString()).sorted().toList();
    } catch (IOException e) {
      throw failure("list", directory, e);
    }
  }

  @Override
  public boolean hasRoomFor(long bytes) {
    return DiskReserve.diskOf(directory).freeBytes() >= bytes;
  }

  @Override
  public boolean awaitRoom(DiskFullException full) {
    return awaitRoom.test(says(full.getCause(), OVER_QUOTA) ? Shortage.QUOTA : Shortage.BYTES);
  }

  @Override
  public SegmentFile create(String name) {
    return open("create", name, READ, WRITE, CREATE_NEW);
  }

  @Override
  public SegmentFile open(String name) {
    return writable ? open("open", name, READ, WRITE) : open("open", name, READ);
  }

  private OpenFile open(String operation, String name, OpenOption... options) {
    Path file = directory.resolve(name);
    try {
      return new OpenFile(file, FileChannel.open(file, Set.of(options), PRIVATE));
    } catch (IOException e) {
      throw failure(operation, file, e);
    }
  }

  @Override
  public void rename(SegmentFile file, String name) {
    var open = (OpenFile) file;
    Path to = directory.resolve(name);
    try {
      if (Files.exists(to)) {
        throw new FileAlreadyExistsException(to.toString());
      }
      Files.move(open.path, to);
      open.path = to;
    } catch (IOException e) {
      throw failure("rename to " + name, open.path, e);
    }
  }

  @Override
  public void remove(SegmentFile file) {
    var open = (OpenFile) file;
    try {
      open.close();
      Files.delete(open.path);
    } catch (IOException e) {
      throw failure("remove", open.path, e);
    }
  }

  @Override
  public void syncDirectory() {
    try (FileChannel channel = FileChannel.open(directory, READ)) {
      channel.force(true);
    } catch (IOException e) {
      throw failure("sync", directory, e);
    }
  }

  private static final class OpenFile implements SegmentFile {
    private final FileChannel channel;

    /// Volatile, because a rename changes it while another thread may read it for a message.
    private volatile Path path;

    OpenFile(Path path, FileChannel channel) {
      this.path = path;
      this.channel = channel;
    }

    @Override
    public String name() {
      return path.getFileName().toString();
    }

    @Override
    public String path() {
      return path.toString();
    }

    @Override
    public long size() {
      try {
        return channel.size();
      } catch (IOException e) {
        throw failure("find the size of", path, e);
      }
    }

    @Override
    public void write(long offset, ByteBuffer bytes) {
      try {
        for (long at = offset; bytes.hasRemaining(); ) {
          at += channel.write(bytes, at);
        }
      } catch (IOException e) {
        throw failure("write", path, e);
      }
    }

    @Override
    public int read(long offset, ByteBuffer into) {
      try {
        int total = 0;
        while (into.hasRemaining()) {
          int count = channel.read(into, offset + total);
          if (count < 0) {
            break;
          }
          total += count;
        }
        return total;
      } catch (IOException e) {
        throw failure("read", path, e);
      }
    }

    @Override
    public void sync() {
      try {
        channel.force(false);
      } catch (IOException e) {
        throw failure("sync", path, e);
      }
    }

    @Override
    public void truncate(long size) {
      try {
        channel.truncate(size);
      } catch (IOException e) {
        throw failure("truncate", path, e);
      }
    }

    @Override
    public void close() {
      try {
        channel.close();
      } catch (IOException e) {
        throw failure("close", path, e);
      }
    }
  }

  private static DiskFailedException failure(String operation, Path path, IOException e) {
    if (isFull(e)) {
      return new DiskFullException(operation, path.toString(), e);
    }
    String reason =
        switch (e) {
          case AccessDeniedException _ ->
              "permission denied; it must be writable by the user that runs this process";
          case NoSuchFileException _ -> "no such file";
          case FileAlreadyExistsException _ -> "it exists already";
          case FileSystemException named when named.getReason() != null -> named.getReason();
          default -> String.valueOf(e.getMessage());
        };
    return new DiskFailedException(operation, path.toString(), reason, e);
  }

  /// Java has no exception type for a full disk, so this matches the C library's message.
  private static boolean isFull(IOException e) {
    return says(e, "no space left") || says(e, OVER_QUOTA);
  }

  private static boolean says(@Nullable Throwable failure, String words) {
    return String.valueOf(failure).toLowerCase(Locale.ROOT).contains(words);
  }
}
