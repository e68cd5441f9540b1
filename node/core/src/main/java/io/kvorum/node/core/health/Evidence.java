package io.kvorum.node.core.health;

/// Why a member counts as degraded.
///
/// @param millis the delay that it measured
/// @param description a clause for log lines, statuses and Events
public record Evidence(Symptom symptom, long millis, String description) {}
