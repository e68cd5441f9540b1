package io.kvorum.operator.model;

/// An alarm of the store, and the ID of the member that raised it.
public record StoreAlarm(Type type, String memberId) {
  /// As in etcd's API.
  public enum Type {
    NOSPACE,
    CORRUPT
  }
}
