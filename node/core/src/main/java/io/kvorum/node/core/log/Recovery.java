package io.kvorum.node.core.log;

import io.kvorum.node.core.invariant.Invariant;
import io.kvorum.node.core.raft.HardState;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// Reads the segments at startup. It changes nothing on disk.
///
/// Each header names the previous segment, its end and its last CRC. This chain leads from the
/// newest segment back to the start of the log. Files and bytes outside the chain are ignored. A
/// segment with a successor was fully durable, so any flaw in it is damage.
///
/// In the newest segment, the log ends at the first incomplete record. That is damage if a later
/// record head proves that the log was durable beyond it. Otherwise it is the torn tail of a write
/// that was never acknowledged.
final class Recovery {

  private static final int WINDOW_BYTES = 1 << 20;

  private final SegmentFiles files;
  private final LogIdentity identity;
  private final boolean growing;
  private final TreeMap<Long, SegmentFile> found = new TreeMap<>();
  private final ArrayList<Chained> chain = new ArrayList<>();

  /// Results of the scan.
  final LogContents contents;

  final List<Segment> segments = new ArrayList<>();
  HardState hardState;
  DiskOffset end;
  int endCrc;
  Optional<Recovered.TornTail> tornTail = Optional.empty();

  private record Chained(SegmentHeader header, int crc, SegmentFile file) {}

  /// Scans the log.
  ///
  /// @param growing whether a member is writing it; records after its end then prove no damage
  Recovery(SegmentFiles files, LogOptions options, LogIdentity identity, boolean growing) {
    this.growing = growing;
    this.files = files;
    this.identity = identity;
    for (String name : files.names()) {
      if (Segment.isName(name)) {
        found.put(Segment.number(name), files.open(name));
      }
    }
    if (found.isEmpty()) {
      throw new DamagedLogException(files.path(), 0, "there is no segment");
    }
    followChain();
    checkLength(chain.getLast());
    Chained oldest = chain.getFirst();
    contents = new LogContents(oldest.header.start(), options.recentBytes());
    hardState = oldest.header.hardState();
    end = new DiskOffset(oldest.header.segment(), SegmentHeader.BYTES);
    endCrc = oldest.crc;
    for (int i = 0; i < chain.size(); i++) {
      Chained next = i + 1 < chain.size() ? chain.get(i + 1) : null;
      scan(chain.get(i), next);
    }
    Invariant.check(
        hardState.commit() <= contents.lastIndex(),
        "the commit index of a recovered log lies in it",
        hardState.commit(),
        contents.lastIndex());
  }

  /// What the scan found. Entries that were compacted away count as committed.
  Recovered recovered() {
    long commit = Math.max(hardState.commit(), contents.start().index());
    return new Recovered(
        new HardState(hardState.term(), hardState.vote(), commit),
        contents.start(),
        contents.last(),
        tornTail);
  }

  SegmentHeader newestHeader() {
    return chain.getLast().header;
  }

  /// The highest number among the segment files.
  long highestNumber() {
    return found.lastKey();
  }

  /// The files that are not part of the log any more, oldest first.
  List<Segment> dead() {
    var dead = new ArrayList<Segment>();
    found.forEach((number, file) -> {
      if (segments.stream().noneMatch(segment -> segment.number == number)) {
        dead.add(new Segment(number, file, 0));
      }
    });
    return dead;
  }

  private void followChain() {
    long number = found.lastKey();
    Long wanted = number;
    while (wanted != null) {
      Chained segment = readHeader(wanted);
      chain.addFirst(segment);
      wanted = predecessor(segment.header);
    }
  }

  /// A segment is created at its full length, and truncated only once another follows it. If the
  /// newest one is short, its end or a later segment is lost.
  private static void checkLength(Chained newest) {
    long size = newest.file.size();
    if (size < newest.header.fileBytes()) {
      throw new DamagedLogException(
          newest.file.path(),
          size,
          "the file ends here but should be %d bytes long: its end, or a later segment, is lost"
              .formatted(newest.header.fileBytes()));
    }
  }

  private @Nullable Long predecessor(SegmentHeader header) {
    if (header.beginsLog()) {
      return null;
    }
    long previous = header.previous().segment();
    Invariant.check(
        previous < header.segment(), "a segment follows an older one", previous, header.segment());
    if (found.containsKey(previous)) {
      return previous;
    }
    if (found.lowerKey(previous) != null) {
      throw new DamagedLogException(
          files.path() + "/" + Segment.name(previous),
          0,
          "the segment is missing between two others");
    }
    return null;
  }

  private Chained readHeader(long number) {
    SegmentFile file = Objects.requireNonNull(found.get(number));
    var block = ByteBuffer.allocate(SegmentHeader.BYTES);
    file.read(0, block);
    return switch (SegmentHeader.decode(block.flip())) {
      case SegmentHeader.Reading.Unreadable() ->
          throw new DamagedLogException(file.path(), 0, "the segment's header is unreadable");
      case SegmentHeader.Reading.Newer(int version) ->
          throw new IncompatibleLogException(
              IncompatibleLogException.Reason.NEWER_FORMAT,
              "the log %s has format version %d, but this version supports formats up to %d: run a newer version"
                  .formatted(file.path(), version, SegmentHeader.FORMAT_VERSION));
      case SegmentHeader.Reading.Valid(SegmentHeader header, int crc) -> {
        checkBelongs(header, number, file);
        yield new Chained(header, crc, file);
      }
    };
  }

  private void checkBelongs(SegmentHeader header, long number, SegmentFile file) {
    if (!header.identity().equals(identity)) {
      throw new IncompatibleLogException(
          IncompatibleLogException.Reason.NOT_OURS,
          "the log %s belongs to %s, but was opened by %s"
              .formatted(file.path(), header.identity(), identity));
    }
    if (header.segment() != number) {
      throw new DamagedLogException(
          file.path(), 0, "the file holds segment " + Segment.name(header.segment()));
    }
    if (!chain.isEmpty() && header.salt() != chain.getFirst().header.salt()) {
      throw new DamagedLogException(
          file.path(), 0, "the segment belongs to a different log than the later segments");
    }
  }

  private void scan(Chained segment, @Nullable Chained next) {
    long number = segment.header.segment();
    segments.add(new Segment(number, segment.file, contents.lastIndex() + 1));
    int limit = next != null ? next.header.previous().offset() : (int) segment.file.size();
    var cursor =
        new RecordCursor(
            segment.file, number, segment.header.salt(), SegmentHeader.BYTES, limit, WINDOW_BYTES);
    endCrc = segment.crc;
    while (cursor.next() && cursor.head().previousCrc() == endCrc) {
      endCrc = cursor.head().crc();
      take(cursor, number);
    }
    end = new DiskOffset(number, cursor.offset());
    if (next == null) {
      if (!growing) {
        checkTail(cursor, segment.file);
      }
    } else if (cursor.offset() != limit || endCrc != next.header.previousCrc()) {
      throw new DamagedLogException(
          segment.file.path(),
          cursor.offset(),
          "no valid record, but the log continues in " + Segment.name(next.header.segment()));
    }
  }

  private void take(RecordCursor cursor, long segment) {
    BatchHead head = cursor.head();
    hardState = head.hardState();
    if (head.entries() == 0) {
      return;
    }
    Invariant.check(
        head.firstIndex() <= contents.lastIndex() + 1,
        "a record leaves a gap after entry",
        contents.lastIndex(),
        head.firstIndex());
    if (head.firstIndex() <= contents.lastIndex()) {
      contents.truncateFrom(head.firstIndex(), head.previousTerm());
      for (Segment earlier : segments) {
        earlier.firstIndex = Math.min(earlier.firstIndex, head.firstIndex());
      }
    }
    cursor.decode((index, term, length, entry) -> {
      if (length > BatchBuffer.FULL_BYTES) {
        contents.addUnread(term, length);
      } else {
        contents.add(entry.get());
      }
      return true;
    });
    contents.mark(head.firstIndex(), new DiskOffset(segment, cursor.offset()));
    contents.trimRecent();
  }

  private void checkTail(RecordCursor cursor, SegmentFile file) {
    boolean torn = cursor.hasValidHead();
    for (BatchHead head = cursor.nextHeadAnywhere();
        head != null;
        head = cursor.nextHeadAnywhere()) {
      torn = true;
      if (head.durable().isAfter(end)) {
        throw new DamagedLogException(
            file.path(),
            end.offset(),
            "no valid record, and the cause is not an incomplete write: a later record at offset %d shows that the log was synced up to offset %d"
                .formatted(cursor.offset(), head.durable().offset()));
      }
    }
    if (torn) {
      tornTail = Optional.of(new Recovered.TornTail(file.path(), end.offset()));
    }
  }
}
