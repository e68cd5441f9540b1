/// A deterministic simulator: runs a whole cluster with faults in one thread, from one seed. Start
/// at `Simulation`.
@NullMarked
package io.kvorum.node.sim;

import org.jspecify.annotations.NullMarked;
