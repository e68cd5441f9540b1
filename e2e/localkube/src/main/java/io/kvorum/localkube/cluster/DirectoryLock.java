package io.kvorum.localkube.cluster;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/// Ensures that only one process uses a state directory. The kernel releases the lock when that
/// process dies. The file holds its PID.
public final class DirectoryLock implements AutoCloseable {

  /// Another process already uses the directory.
  public static final class AlreadyLocked extends RuntimeException {
    private final long pid;

    AlreadyLocked(Path file, long pid) {
      super("process " + pid + " holds " + file);
      this.pid = pid;
    }

    public long pid() {
      return pid;
    }
  }

  /// The files that this process has locked. Closing a second channel on one would release its
  /// lock.
  private static final Set<Path> HELD_BY_THIS_PROCESS = ConcurrentHashMap.newKeySet();

  private final Path file;
  private final FileChannel channel;

  private DirectoryLock(Path file, FileChannel channel) {
    this.file = file;
    this.channel = channel;
  }

  static DirectoryLock take(Path file) {
    if (!HELD_BY_THIS_PROCESS.add(file)) {
      throw new AlreadyLocked(file, ProcessHandle.current().pid());
    }
    try {
      FileChannel channel =
          FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
      if (tryLock(channel)) {
        byte[] pid = Long.toString(ProcessHandle.current().pid()).getBytes(StandardCharsets.UTF_8);
        channel.truncate(0);
        channel.write(ByteBuffer.wrap(pid), 0);
        return new DirectoryLock(file, channel);
      }
      channel.close();
      HELD_BY_THIS_PROCESS.remove(file);
      throw new AlreadyLocked(file, pid(file));
    } catch (IOException e) {
      throw new UncheckedIOException("cannot lock " + file, e);
    }
  }

  /// The PID of the process that holds the lock, or empty if it is free.
  public static OptionalLong holder(Path file) {
    if (!Files.exists(file)) {
      return OptionalLong.empty();
    }
    if (HELD_BY_THIS_PROCESS.contains(file)) {
      return OptionalLong.of(ProcessHandle.current().pid());
    }
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      return tryLock(channel) ? OptionalLong.empty() : OptionalLong.of(pid(file));
    } catch (IOException e) {
      throw new UncheckedIOException("cannot check the lock " + file, e);
    }
  }

  private static boolean tryLock(FileChannel channel) throws IOException {
    FileLock lock = channel.tryLock();
    return lock != null;
  }

  private static long pid(Path file) throws IOException {
    String text = Files.readString(file).strip();
    return text.matches("\\d{1,18}") ? Long.parseLong(text) : 0;
  }

  @Override
  public void close() {
    try {
      channel.truncate(0);
      channel.close();
      HELD_BY_THIS_PROCESS.remove(file);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot release the lock of the state directory", e);
    }
  }
}
