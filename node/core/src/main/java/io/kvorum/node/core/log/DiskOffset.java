package io.kvorum.node.core.log;

/// A position in the log's files, ordered by segment and then by offset.
record DiskOffset(long segment, int offset) implements Comparable<DiskOffset> {

  @Override
  public int compareTo(DiskOffset other) {
    int bySegment = Long.compare(segment, other.segment);
    return bySegment != 0 ? bySegment : Integer.compare(offset, other.offset);
  }

  boolean isAfter(DiskOffset other) {
    return compareTo(other) > 0;
  }
}
