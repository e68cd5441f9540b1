package io.kvorum.operator.model;

/// An alarm of the store, and the ID of the member that raised it.
public record StoreAlarm(Type type, String memberId) {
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
