/// A member's status and counters, as health checks and metrics read them.
@NullMarked
package io.kvorum.node.server.status;

import org.jspecify.annotations.NullMarked;
