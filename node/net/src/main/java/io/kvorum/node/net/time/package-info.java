/// Parses durations in Go's syntax, which all of Kvorum's programs use for timeouts.
@NullMarked
package io.kvorum.node.net.time;

import org.jspecify.annotations.NullMarked;
