package io.kvorum.node.core.health;

import io.kvorum.node.core.disk.Shortage;
import org.jspecify.annotations.Nullable;

/// What the driver measures at each tick. No wall clock is involved.
///
/// @param nowMillis the time on a monotonic clock
/// @param lateMillis how long after its time the tick ran
/// @param syncMillis how long the log's last sync took, or the running one if that is longer
/// @param inputMillis how long requests have waited to be read, because the member lacks CPU time
/// @param outOfRoom whether the member has stopped writing, because its disk is full
/// @param shortage what the disk lacks, if a write waits for it or no file can be made. Without
///   that, a member that is out of room may still delete keys
/// @param applyObstacle what has kept the apply stage from working since the last tick, as a
///   clause. Null if it is idle or has worked, if only on a part of one entry
public record Readings(
    long nowMillis,
    long lateMillis,
    long syncMillis,
    long inputMillis,
    boolean outOfRoom,
    @Nullable Shortage shortage,
    @Nullable String applyObstacle) {}
