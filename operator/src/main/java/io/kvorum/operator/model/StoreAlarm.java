package io.kvorum.operator.model;

/// An alarm of the store, and the ID of the member that raised it.
///
/// @param byMajority whether Kvorum's members have found that this one differs from their majority
public record StoreAlarm(Type type, String memberId, boolean byMajority) {

  public StoreAlarm(Type type, String memberId) {
    this(type, memberId, false);
  }

  /// As in etcd's API.
  public enum Type {
    NOSPACE,
    CORRUPT
  }

  /// Whether a cut-over has raised it, to fence its source. The operator never ends that one.
  public boolean isFence() {
    return type == Type.CORRUPT && memberId.matches("6b766f[0-9a-f]{10}");
  }
}
