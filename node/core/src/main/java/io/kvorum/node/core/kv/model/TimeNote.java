package io.kvorum.node.core.kv.model;

/// A note of the revision clock: every revision up to this one was written at or before this time.
public record TimeNote(long revision, long unixMillis) {}
