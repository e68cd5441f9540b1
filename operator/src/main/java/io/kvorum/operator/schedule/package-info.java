/// Decides what a StoreBackupSchedule does next. It has no clock, thread or I/O.
///
/// Start at [SchedulePlanner]. [ScheduleStatusBuilder] describes its decision in the status.
@NullMarked
package io.kvorum.operator.schedule;

import org.jspecify.annotations.NullMarked;
