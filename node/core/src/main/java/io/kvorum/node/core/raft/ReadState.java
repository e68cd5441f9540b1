package io.kvorum.node.core.raft;

/// The answer to a ReadIndex request. A state that has applied `index` includes every write
/// acknowledged before the request.
///
/// @param term the term whose leader confirmed it
public record ReadState(long contextId, long index, long term) {}
