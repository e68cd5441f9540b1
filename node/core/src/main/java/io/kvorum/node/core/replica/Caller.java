package io.kvorum.node.core.replica;

/// An opaque handle for the party that waits for an answer.
public interface Caller {}
