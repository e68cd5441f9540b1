/// Starts a cluster from a backup or from a survivor: [RecoveryObserver] observes, [RestoreRules]
/// and [RecoveryRules] plan, and [RecoverySteps] acts.
@NullMarked
package io.kvorum.operator.recovery;

import org.jspecify.annotations.NullMarked;
