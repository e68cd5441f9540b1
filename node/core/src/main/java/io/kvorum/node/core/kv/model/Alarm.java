package io.kvorum.node.core.kv.model;

/// An alarm that a member has raised. Ordered by member, then by type.
public record Alarm(long memberId, Type type) implements Comparable<Alarm> {

  /// NONE occurs only in requests. A listing then returns all types, and an activation does
  /// nothing.
  public enum Type {
    NONE,
    NO_SPACE,
    /// The cluster rejects all changes of keys.
    CORRUPT,
    /// This member's state differs from the majority's, so it stops and the others continue.
    /// Clients see the alarm as CORRUPT.
    CORRUPT_MEMBER,

    /// The member itself has found that space is short, and ends the alarm when it no longer is.
    /// Clients see the alarm as NO_SPACE.
    NO_SPACE_MEASURED;

    /// Whether this type matches the one in a client's request.
    public boolean matches(Type asked) {
      return this == asked
          || (this == CORRUPT_MEMBER && asked == CORRUPT)
          || (this == NO_SPACE_MEASURED && asked == NO_SPACE);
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
