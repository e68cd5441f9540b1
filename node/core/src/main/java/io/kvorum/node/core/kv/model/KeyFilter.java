package io.kvorum.node.core.kv.model;

/// Selects the keys whose events a reader wants.
@FunctionalInterface
public interface KeyFilter {
  boolean wants(Bytes key);
}
