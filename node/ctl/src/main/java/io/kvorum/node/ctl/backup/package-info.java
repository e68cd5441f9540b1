/// The commands that back up into an archive and restore from it. `node/backup` does the work.
@NullMarked
package io.kvorum.node.ctl.backup;

import org.jspecify.annotations.NullMarked;
