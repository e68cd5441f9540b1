/// Flag definitions and values, and the quoting rules for commands read from standard input.
@NullMarked
package io.kvorum.node.cli.flags;

import org.jspecify.annotations.NullMarked;
