/// The commands that back up into an archive and restore from it. `node/backup` does the work.
@NullMarked
package io.kvorum.node.agent.backupjob;

import org.jspecify.annotations.NullMarked;
