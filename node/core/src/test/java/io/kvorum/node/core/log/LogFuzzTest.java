package io.kvorum.node.core.log;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.core.fakes.SimulatedDisk;
import io.kvorum.node.core.invariant.Invariant;
import io.kvorum.node.core.raft.Entry;
import io.kvorum.node.core.raft.EntryType;
import io.kvorum.node.core.raft.HardState;
import io.kvorum.node.core.raft.LogPosition;
import io.kvorum.node.core.raft.MemberId;
import io.kvorum.testkit.fuzz.FuzzTarget;
import io.kvorum.testkit.fuzz.FuzzedParser;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;

/// The log's segments, with correct checksums over any content.
final class LogFuzzTest extends FuzzTarget {

  private static final int SEGMENT_BYTES = 2_048;
  private static final LogOptions OPTIONS = new LogOptions(SEGMENT_BYTES, SEGMENT_BYTES, 1, 100);
  private static final LogIdentity IDENTITY = new LogIdentity(1, 2);
  private static final long SALT = 7;

  @Override
  protected List<FuzzedParser> parsers() {
    // Nonsense under a correct checksum is the writer's bug, so an invariant may stop the member.
    return List.of(
        FuzzedParser.ofBytes(
                LogFuzzTest::open,
                DamagedLogException.class,
                IncompatibleLogException.class,
                Invariant.Violation.class)
            .seeds(written(1), written(4), written(16)));
  }

  /// Each record replaces the last entry of the one before it.
  private static byte[] written(int records) {
    var disk = new SimulatedDisk(new SplittableRandom(1));
    try (Log log = Log.create(disk, OPTIONS, IDENTITY, SALT, new LogPosition(0, 0), () -> {})) {
      for (long i = 1; i <= records; i++) {
        log.append(
            List.of(
                new Entry(i, i, EntryType.COMMAND, "a command".getBytes(UTF_8)),
                Entry.first(i, i + 1, 0)),
            new HardState(i, new MemberId(2), i));
        log.sync();
      }
    }
    return join(
        disk.names().stream()
            .filter(Segment::isName)
            .sorted()
            .map(name -> unpadded(disk.content(name)))
            .toList());
  }

  private static void open(byte[] input) {
    var disk = new SimulatedDisk(new SplittableRandom(1));
    long segment = 0;
    int crc = 0;
    for (byte[] part : split(input)) {
      var file = ByteBuffer.wrap(Arrays.copyOf(part, SEGMENT_BYTES));
      crc = seal(file, ++segment, crc);
      disk.create(Segment.name(segment)).write(0, file);
    }
    try (Log log = Log.open(disk, OPTIONS, IDENTITY, () -> {})) {
      for (long left = log.lastIndex() - log.firstIndex(); left >= 0; left--) {
        long index = log.lastIndex() - left;
        assertThat(log.entries(index, index + 1, Long.MAX_VALUE))
            .extracting(Entry::term)
            .containsExactly(log.term(index));
      }
    }
  }

  /// Corrects the checksums of docs/develop/log-format.md, and returns the last. A body's checksum
  /// of zero stays, so that torn writes occur too.
  private static int seal(ByteBuffer file, long segment, int previousCrc) {
    int at = SegmentHeader.BYTES;
    int crc = BatchHead.bodyCrc(file.putInt(60, previousCrc), 0, at - Integer.BYTES);
    file.putInt(at - Integer.BYTES, crc);
    while (at + BatchHead.BYTES <= SEGMENT_BYTES && file.getInt(at) != 0) {
      int body = Math.clamp(file.getInt(at + 12), 0, SEGMENT_BYTES - at - BatchHead.BYTES);
      if (file.getInt(at + 4) != 0) {
        file.putInt(at + 4, BatchHead.bodyCrc(file, at + BatchHead.BYTES, body));
      }
      crc = BatchHead.seal(file.putInt(at + 8, crc), at, SALT, segment);
      at += BatchHead.BYTES + body;
    }
    return crc;
  }
}
