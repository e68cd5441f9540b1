package io.kvorum.node.core.kv.model;

import java.util.List;

/// The response to a [RangeQuery]. `count` is the number of keys in the range, before limit and
/// filter.
public record RangeResult(List<KeyValue> kvs, boolean more, long count) {}
