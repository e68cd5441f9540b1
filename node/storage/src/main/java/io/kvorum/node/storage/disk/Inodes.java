package io.kvorum.node.storage.disk;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.nio.file.Path;
import java.util.function.BooleanSupplier;

/// The inodes that a file system reports. Each file takes one. The JDK does not tell them.
///
/// @param total 0 if the file system has no fixed number, as with btrfs
/// @param free negative if it is unknown, as with CephFS
record Inodes(long total, long free) {
  private static final Inodes UNKNOWN = new Inodes(0, -1);

  /// A flush makes a file for each of the eight column families. RocksDB's manifest and the log may
  /// need one more each.
  private static final int NEEDED = 10;

  /// `struct statvfs` on 64-bit Linux, as words: its size, `f_files` and `f_favail`.
  private static final int WORDS = 14;

  private static final int TOTAL_WORD = 5;
  private static final int FREE_WORD = 7;

  private static final MethodHandle STATVFS = statvfs();

  @SuppressWarnings("restricted") // The launcher lets this program call native code.
  private static MethodHandle statvfs() {
    Linker linker = Linker.nativeLinker();
    return linker.downcallHandle(
        linker.defaultLookup().findOrThrow("statvfs"),
        FunctionDescriptor.of(JAVA_INT, ADDRESS, ADDRESS));
  }

  static Inodes of(Path directory) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment words = arena.allocate(JAVA_LONG, WORDS);
      return (int) STATVFS.invokeExact(arena.allocateFrom(directory.toString()), words) == 0
          ? new Inodes(
              words.getAtIndex(JAVA_LONG, TOTAL_WORD), words.getAtIndex(JAVA_LONG, FREE_WORD))
          : UNKNOWN;
    } catch (Throwable failure) {
      throw new IllegalStateException("cannot call statvfs for " + directory, failure);
    }
  }

  /// Whether too few are left for a member's next files.
  ///
  /// @param makesFile tries to make a file. Some file systems in user space report their used
  ///   inodes as the total, and none as free
  boolean areShort(BooleanSupplier makesFile) {
    return total > 0 && free >= 0 && free < NEEDED && (free > 0 || !makesFile.getAsBoolean());
  }
}
