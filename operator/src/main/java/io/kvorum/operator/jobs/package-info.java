/// Jobs that run `ctl`, for backups and restores.
///
/// [CtlJob] builds one. [Jobs] creates, reads and deletes them, and [JobState] is what it finds.
@NullMarked
package io.kvorum.operator.jobs;

import org.jspecify.annotations.NullMarked;
