package io.kvorum.node.core.kv.model;

/// An alarm that a member has raised. Ordered by member, then by type.
public record Alarm(long memberId, Type type) implements Comparable<Alarm> {

  /// NONE only ever is in requests: "all types" of a listing, nothing of an activation.
  public enum Type {
    NONE,
    NO_SPACE,
    /// Nobody changes keys any more.
    CORRUPT,
    /// This member has another state than a majority, and ends; the others go on. Clients know it
    /// as CORRUPT.
    CORRUPT_MEMBER;

    /// Whether a client means such an alarm by this type.
    public boolean isMeantBy(Type asked) {
      return this == asked || (this == CORRUPT_MEMBER && asked == CORRUPT);
    }
  }

  public enum Action {
    GET,
    ACTIVATE,
    DEACTIVATE
  }

  @Override
  public int compareTo(Alarm other) {
    int byMember = Long.compareUnsigned(memberId, other.memberId);
    return byMember != 0 ? byMember : type.compareTo(other.type);
  }
}
