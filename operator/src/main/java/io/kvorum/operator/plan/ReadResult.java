package io.kvorum.operator.plan;

/// What a look at the world gave. A look that failed is never taken for a look that found nothing.
public sealed interface ReadResult<T> {

  /// The look succeeded.
  record Known<T>(T value) implements ReadResult<T> {}

  /// The look failed, for this reason.
  record Unknown<T>(String why) implements ReadResult<T> {}
}
