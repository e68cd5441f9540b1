/// Log formats, levels and outputs.
@NullMarked
package io.kvorum.node.runtime.logging;

import org.jspecify.annotations.NullMarked;
