/// A standby: its agents, the preflight check and the cut-over. `StandbyRules` is what the planner
/// calls.
@NullMarked
package io.kvorum.operator.standby;

import org.jspecify.annotations.NullMarked;
