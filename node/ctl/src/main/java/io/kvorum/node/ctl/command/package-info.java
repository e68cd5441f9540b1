/// The definition of a command, the parser that selects one, and the context it runs in.
@NullMarked
package io.kvorum.node.ctl.command;

import org.jspecify.annotations.NullMarked;
