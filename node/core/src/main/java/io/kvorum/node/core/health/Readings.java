package io.kvorum.node.core.health;

/// What the driver measures at each tick. No wall clock is involved.
///
/// @param nowMillis the time since the process started
/// @param lateMillis how long after its time the tick ran
/// @param cpuMillis the CPU time that the process has used since it started
/// @param syncs how many syncs of the log have ended
/// @param syncMillis how long the last one took, or the running one if that is longer
/// @param trafficBytes what the process has sent and received since it started
public record Readings(
    long nowMillis,
    long lateMillis,
    long cpuMillis,
    long syncs,
    long syncMillis,
    long trafficBytes) {}
