/// The pipeline of a write: [RaftStage], [LogStage] and [ApplyStage]. Each has a mailbox and runs
/// on one thread. Only the mailbox for client requests has a capacity; when it is full, requests
/// are rejected.
@NullMarked
package io.kvorum.node.server.pipeline;

import org.jspecify.annotations.NullMarked;
