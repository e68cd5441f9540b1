/// The Raft consensus algorithm, without I/O, clocks or threads. Start at `Raft` and `Ready`.
@NullMarked
package io.kvorum.node.core.raft;

import org.jspecify.annotations.NullMarked;
