package io.kvorum.node.core.raft;

/// A log index with the term of the entry there.
///
/// Ordered by Raft's "up-to-date" rule: by term, then by index.
public record LogPosition(long term, long index) implements Comparable<LogPosition> {
  /// Before the first entry.
  public static final LogPosition ZERO = new LogPosition(0, 0);

  @Override
  public int compareTo(LogPosition other) {
    int byTerm = Long.compare(term, other.term);
    return byTerm != 0 ? byTerm : Long.compare(index, other.index);
  }

  @Override
  public String toString() {
    return term + "/" + index;
  }
}
