/// The signals that stop a process, and its immediate exit.
@NullMarked
package io.kvorum.node.net.process;

import org.jspecify.annotations.NullMarked;
