package io.kvorum.node.core.kv.store;

/// Where a change is in the history: its revision, and its index among that revision's changes.
public record ChangePosition(long main, int sub) {}
