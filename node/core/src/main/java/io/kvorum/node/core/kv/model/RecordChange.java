package io.kvorum.node.core.kv.model;

import org.jspecify.annotations.Nullable;

/// Sets a named record, or removes it if there is no value. Named records are stored next to the
/// keys and hold the members, the cluster version and the like. The replica interprets them.
public record RecordChange(Bytes name, @Nullable Bytes value) {}
