package io.kvorum.suite.members;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.Await;
import io.kvorum.testkit.Program;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;

/// An ext4 file system in a file. It can lose what was not synced, as in a power cut.
public final class LoopDisk implements AutoCloseable {
  private static final Duration BOUND = Duration.ofMinutes(1);

  /// Small, so that the log's segments are small and are soon reused.
  private static final String SIZE = "256M";

  /// Only a sync commits the journal, and a rename does not flush the file. Unmounting frees the
  /// loop device.
  private static final String OPTIONS = "loop,commit=3600,noauto_da_alloc";

  private static final int O_RDONLY = 0;
  private static final long EXT4_IOC_SHUTDOWN = 0x8004587dL;
  private static final int EXT4_GOING_FLAGS_NOLOGFLUSH = 2;

  private static final MethodHandle OPEN =
      function(
          "open",
          FunctionDescriptor.of(JAVA_INT, ADDRESS, JAVA_INT),
          Linker.Option.firstVariadicArg(2));
  private static final MethodHandle IOCTL =
      function(
          "ioctl",
          FunctionDescriptor.of(JAVA_INT, JAVA_INT, JAVA_LONG, ADDRESS),
          Linker.Option.firstVariadicArg(2));
  private static final MethodHandle CLOSE = function("close", FunctionDescriptor.ofVoid(JAVA_INT));

  private final Path image;
  private final Path root;
  private final Thread atExit = new Thread(this::detach);

  /// Mounts a new file system on a new directory in `directory`.
  LoopDisk(Path directory) throws IOException {
    this(directory, SIZE);
  }

  /// @param size as mkfs takes it, such as `8G`
  public LoopDisk(Path directory, String size) throws IOException {
    if (!Files.isWritable(Path.of("/dev/loop-control"))) {
      Program.skipTest("a disk of its own needs root and loop devices");
    }
    root = Files.createTempDirectory(directory, "disk").toRealPath();
    image = Path.of(root + ".img");
    run("mkfs.ext4", "-q", "-b", "4096", image.toString(), size);
    mount();
    Runtime.getRuntime().addShutdownHook(atExit);
  }

  public Path root() {
    return root;
  }

  /// Makes everything durable.
  void sync() {
    run("sync", "--file-system", root.toString());
  }

  /// Commits the journal, as any other program's sync does. The names of new files are then
  /// durable, and their content is not.
  void commitJournal() throws IOException {
    try (var file = FileChannel.open(Files.createTempFile(root, "other", ""))) {
      file.force(true);
    }
  }

  /// From now on nothing reaches the disk.
  ///
  /// On a directory that is not mounted, the ioctl would shut down the machine's file system. So
  /// the check is of the descriptor that gets it, which no mount or unmount can change.
  void shutDown() {
    try (var arena = Arena.ofConfined()) {
      int descriptor = (int) OPEN.invokeExact(arena.allocateFrom(root.toString()), O_RDONLY);
      try {
        if (!holds(Path.of("/proc/self/fd/" + descriptor))) {
          throw new IllegalStateException(root + " is not on " + image);
        }
        MemorySegment flags = arena.allocateFrom(JAVA_INT, EXT4_GOING_FLAGS_NOLOGFLUSH);
        assertThat((int) IOCTL.invokeExact(descriptor, EXT4_IOC_SHUTDOWN, flags)).isZero();
      } finally {
        CLOSE.invokeExact(descriptor);
      }
    } catch (Throwable failure) {
      throw new IllegalStateException("cannot shut down " + root, failure);
    }
  }

  /// Whether the file is on a loop device whose backing file is this disk's image.
  private boolean holds(Path file) throws IOException {
    long device = (long) Files.getAttribute(file, "unix:dev");
    long major = (device >> 8) & 0xfff;
    long minor = (device & 0xff) | ((device >> 12) & 0xfff00);
    Path backing = Path.of("/sys/dev/block/%d:%d/loop/backing_file".formatted(major, minor));
    return Files.exists(backing) && Files.readString(backing).equals(image + "\n");
  }

  /// Mounts what has reached the disk.
  ///
  /// It mounts a copy of the image. A mount namespace that another test has made meanwhile still
  /// holds the file system that was shut down, and mounting the same file would return that one.
  void remount() throws IOException {
    Await.until(
        "the killed programs have left " + root,
        BOUND,
        () -> Program.command("umount", root.toString()).run(BOUND).exitCode() == 0);
    Path copy = Path.of(image + ".copy");
    run("cp", "--sparse=always", image.toString(), copy.toString());
    Files.move(copy, image, StandardCopyOption.REPLACE_EXISTING);
    mount();
  }

  private void mount() {
    run("mount", "-t", "ext4", "-o", OPTIONS, image.toString(), root.toString());
  }

  /// Avoids [Program], whose children are killed when the JVM exits.
  private void detach() {
    try {
      new ProcessBuilder("umount", "--lazy", root.toString()).start().onExit().join();
      Files.deleteIfExists(image);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot unmount " + root, e);
    }
  }

  private static void run(String... command) {
    Program.Result result = Program.command(command).run(BOUND);
    assertThat(result.exitCode()).as(result.errors()).isZero();
  }

  @SuppressWarnings("restricted") // The tests' JVM may call native code.
  private static MethodHandle function(
      String name, FunctionDescriptor type, Linker.Option... options) {
    Linker linker = Linker.nativeLinker();
    return linker.downcallHandle(linker.defaultLookup().findOrThrow(name), type, options);
  }

  @Override
  public void close() {
    detach();
    Runtime.getRuntime().removeShutdownHook(atExit);
  }
}
