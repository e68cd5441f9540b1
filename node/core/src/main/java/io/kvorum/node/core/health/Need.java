package io.kvorum.node.core.health;

/// What a member must have to serve a call. It decides which calls a draining member keeps.
public enum Need {
  /// Only itself. The call is about this member, so no other could answer it.
  MEMBER,
  /// Its copy of the data, however old that is.
  DATA,
  /// A way to the leader, to which it passes the call.
  LEADER,
  /// The newest entries of the log.
  LOG
}
