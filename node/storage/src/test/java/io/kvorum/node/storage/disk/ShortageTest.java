package io.kvorum.node.storage.disk;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.core.disk.Shortage;
import io.kvorum.node.core.log.DiskFullException;
import io.kvorum.node.storage.log.SegmentDirectory;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// What a member takes its disk to lack. `SmallDiskIT` has real file systems.
final class ShortageTest {
  @TempDir private Path directory;

  @ParameterizedTest
  @CsvSource({
    "none left, 20000, 0, false, true",
    "too few for a flush, 20000, 9, true, true",
    "enough, 20000, 10, true, false",
    "no count, 0, 0, false, false",
    "no count of the free ones, 20000, -1, false, false",
    "a count that is wrong, 20000, 0, true, false"
  })
  void inodes_areShortOnlyIfThatIsKnown(
      String name, long total, long free, boolean makesFile, boolean areShort) {
    assertThat(new Inodes(total, free).areShort(() -> makesFile)).as(name).isEqualTo(areShort);
  }

  @Test
  void fileSystemWithoutACount_lacksNothing() {
    var proc = Path.of("/proc");
    assertThat(Inodes.of(proc).total()).isZero();
    assertThat(new DiskReserve(directory.resolve("RESERVE"), directory, proc).shortage()).isNull();
  }

  @ParameterizedTest
  @CsvSource({"Disk quota exceeded, QUOTA", "No space left on device, BYTES"})
  void logThatWaits_namesWhatItsErrorSays(String error, Shortage expected) {
    var reserve = new DiskReserve(directory.resolve("RESERVE"), directory, directory);
    var log = new SegmentDirectory(directory, reserve::awaitRoom);

    assertThat(log.awaitRoom(new DiskFullException("write", "a", new IOException(error)))).isTrue();

    assertThat(reserve.shortage()).isEqualTo(expected);
  }
}
