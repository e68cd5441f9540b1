/// Standard streams, prompts, signals and child processes.
@NullMarked
package io.kvorum.node.ctl.console;

import org.jspecify.annotations.NullMarked;
