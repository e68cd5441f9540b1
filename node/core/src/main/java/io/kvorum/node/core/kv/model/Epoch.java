package io.kvorum.node.core.kv.model;

/// The part of the log that one leader wrote. It ends where the next epoch begins.
///
/// @param id is random. A term would not do: copies of the same volumes elect leaders of equal
///   terms.
public record Epoch(long id, long firstIndex) {

  /// A store forgets older epochs. A backup is made long before so many elections have passed.
  public static final int MAX_EPOCHS = 4_096;
}
