/// The running member: recovery, the wiring of its parts, start and stop.
@NullMarked
package io.kvorum.node.server.member;

import org.jspecify.annotations.NullMarked;
