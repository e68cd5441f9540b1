/// Parses durations in Go's syntax, in which every program here takes its timeouts.
@NullMarked
package io.kvorum.node.net.time;

import org.jspecify.annotations.NullMarked;
