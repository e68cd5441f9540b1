/// Limits on connections, open files and memory.
@NullMarked
package io.kvorum.node.transport.limits;

import org.jspecify.annotations.NullMarked;
