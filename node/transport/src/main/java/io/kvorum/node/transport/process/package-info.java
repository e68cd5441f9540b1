/// The exit of the process, and the readiness notification for systemd.
@NullMarked
package io.kvorum.node.transport.process;

import org.jspecify.annotations.NullMarked;
