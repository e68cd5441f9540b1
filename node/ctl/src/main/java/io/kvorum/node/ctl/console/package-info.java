/// Standard streams, exit codes, signals and child processes, and Go's text formats.
@NullMarked
package io.kvorum.node.ctl.console;

import org.jspecify.annotations.NullMarked;
