/// Computes a StoreCluster's status as a pure function of the observed state and the current step.
/// [StatusBuilder] is the entry point.
@NullMarked
package io.kvorum.operator.status;

import org.jspecify.annotations.NullMarked;
