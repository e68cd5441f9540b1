package io.kvorum.operator.model;

/// The result of reading external state. It distinguishes a failed read from one that found
/// nothing.
public sealed interface ReadResult<T> {

  /// The read succeeded.
  record Known<T>(T value) implements ReadResult<T> {}

  /// The read failed, for this reason.
  record Unknown<T>(String why) implements ReadResult<T> {}
}
