/// The definition of a command, the parser that selects one, and the context it runs in.
@NullMarked
package io.kvorum.node.cli.command;

import org.jspecify.annotations.NullMarked;
