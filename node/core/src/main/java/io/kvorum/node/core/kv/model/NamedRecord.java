package io.kvorum.node.core.kv.model;

/// A record that lives beside the keys, see `RecordChange`.
public record NamedRecord(Bytes name, Bytes value) {}
