/// Writes: applies committed log entries to the store. Start at `KvStateMachine`.
@NullMarked
package io.kvorum.node.core.kv.apply;

import org.jspecify.annotations.NullMarked;
