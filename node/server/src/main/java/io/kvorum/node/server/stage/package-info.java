/// The member's stages: Raft, log and apply, each with one writer and a bounded queue.
@NullMarked
package io.kvorum.node.server.stage;

import org.jspecify.annotations.NullMarked;
