/// Standard streams, prompts, signals and child processes.
@NullMarked
package io.kvorum.node.cli.terminal;

import org.jspecify.annotations.NullMarked;
