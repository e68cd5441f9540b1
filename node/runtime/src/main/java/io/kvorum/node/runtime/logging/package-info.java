/// Log lines: their form, their level, and where they go.
@NullMarked
package io.kvorum.node.runtime.logging;

import org.jspecify.annotations.NullMarked;
