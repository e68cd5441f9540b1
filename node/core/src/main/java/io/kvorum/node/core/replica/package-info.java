/// A member's logic: connects Raft, the log and the state machine, without I/O, clocks or threads.
/// Start at `Replica`.
@NullMarked
package io.kvorum.node.core.replica;

import org.jspecify.annotations.NullMarked;
