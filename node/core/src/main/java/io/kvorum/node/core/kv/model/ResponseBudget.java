package io.kvorum.node.core.kv.model;

/// The memory that a response may use, reserved while the response is built. A range that is too
/// large is refused before it exhausts the heap.
@FunctionalInterface
public interface ResponseBudget {

  /// For who knows that the answer is small.
  ResponseBudget ENDLESS = _ -> true;

  /// What a key with its value takes beside their bytes, in all the forms it has on its way.
  int OVERHEAD_BYTES = 256;

  /// Takes so many bytes more; false if there is no room for them.
  boolean maybeTake(long bytes);

  /// Takes what a key with its value needs.
  default boolean maybeTake(KeyValue kv) {
    return maybeTake((long) OVERHEAD_BYTES + kv.key().length() + kv.value().length());
  }
}
