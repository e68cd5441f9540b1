/// Decides when each client's write is proposed. It has no clock or thread.
@NullMarked
package io.kvorum.node.server.pipeline.scheduling;

import org.jspecify.annotations.NullMarked;
