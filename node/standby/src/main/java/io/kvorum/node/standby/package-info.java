/// The rules of a live migration, without clock, thread or I/O. `Phases` is the state machine,
/// `CoordinatorRules` asks for a cut-over and opens the standby, and `Agent` does all the rest.
@NullMarked
package io.kvorum.node.standby;

import org.jspecify.annotations.NullMarked;
