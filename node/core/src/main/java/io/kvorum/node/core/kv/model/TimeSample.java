package io.kvorum.node.core.kv.model;

/// A sample of the revision clock: every revision up to this one was written at or before this
/// time.
public record TimeSample(long revision, long unixMillis) {}
