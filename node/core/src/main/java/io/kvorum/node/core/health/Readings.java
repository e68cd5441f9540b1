package io.kvorum.node.core.health;

/// What the driver measures at each tick. No wall clock is involved.
///
/// @param nowMillis the time on a monotonic clock
/// @param lateMillis how long after its time the tick ran
/// @param syncMillis how long the log's last sync took, or the running one if that is longer
/// @param inputMillis how long requests have waited to be read, because the member lacks CPU time
/// @param outOfRoom whether the member has stopped writing, because its disk is full
public record Readings(
    long nowMillis, long lateMillis, long syncMillis, long inputMillis, boolean outOfRoom) {}
