package io.kvorum.node.core.kv.read;

/// The versions that a hash covers: the recent ones, and a slice of the older ones.
///
/// @param recentFrom the first revision of the recent versions
/// @param sliceFrom the first revision of the slice
/// @param sliceBytes the slice ends with the revision at which it reaches this size
public record HashScope(long recentFrom, long sliceFrom, long sliceBytes) {
  public static final HashScope ALL = new HashScope(0, 0, 0);
}
