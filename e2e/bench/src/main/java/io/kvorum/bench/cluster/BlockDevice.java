package io.kvorum.bench.cluster;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/// Reads how many bytes were written to the disk that holds a directory.
///
/// The kernel's per-process counter is useless here: it counts a whole page cache folio, up to
/// hundreds of kilobytes, for every small write.
final class BlockDevice {

  private static final int SECTOR_BYTES = 512;

  /// The index of "sectors written" in a device's `stat` file.
  private static final int WRITTEN_SECTORS = 6;

  private final Path stat;

  private BlockDevice(Path stat) {
    this.stat = stat;
  }

  /// Empty for a file system without a block device, such as tmpfs.
  static Optional<BlockDevice> of(Path folder) {
    try {
      long device = ((Number) Files.getAttribute(folder, "unix:dev")).longValue();
      // Unpack the device number as glibc does.
      long major = ((device >>> 8) & 0xfff) | ((device >>> 32) & ~0xfffL);
      long minor = (device & 0xff) | ((device >>> 12) & ~0xffL);
      Path stat = Path.of("/sys/dev/block/%d:%d/stat".formatted(major, minor));
      return Files.isReadable(stat) ? Optional.of(new BlockDevice(stat)) : Optional.empty();
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read the attributes of " + folder, e);
    }
  }

  /// The bytes written by all processes since boot.
  long writtenBytes() {
    try {
      String[] fields = Files.readString(stat).strip().split("\\s+", -1);
      return Long.parseLong(fields[WRITTEN_SECTORS]) * SECTOR_BYTES;
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read " + stat, e);
    }
  }
}
