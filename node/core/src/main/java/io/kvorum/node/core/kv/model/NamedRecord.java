package io.kvorum.node.core.kv.model;

/// A record that is stored next to the keys, see [RecordChange].
public record NamedRecord(Bytes name, Bytes value) {}
