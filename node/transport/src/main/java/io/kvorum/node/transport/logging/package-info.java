/// Log formats, levels and outputs.
@NullMarked
package io.kvorum.node.transport.logging;

import org.jspecify.annotations.NullMarked;
