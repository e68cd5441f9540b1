/// What the agent and ctl share to work on data directories: the flags, and the call of the
/// library.
@NullMarked
package io.kvorum.node.agent.offline;

import org.jspecify.annotations.NullMarked;
