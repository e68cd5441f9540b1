/// The pipeline of a write: the Raft, log and apply stages, each with one thread and a bounded
/// queue.
@NullMarked
package io.kvorum.node.server.stage;

import org.jspecify.annotations.NullMarked;
