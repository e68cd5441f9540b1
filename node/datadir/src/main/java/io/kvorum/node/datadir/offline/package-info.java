/// The work on a data directory that needs no running member: restore, inspection, backup and
/// defragmentation. ctl and the agent call it in their own process.
@NullMarked
package io.kvorum.node.datadir.offline;

import org.jspecify.annotations.NullMarked;
