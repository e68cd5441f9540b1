/// Limits on connections, open files and memory.
@NullMarked
package io.kvorum.node.runtime.limits;

import org.jspecify.annotations.NullMarked;
