/// Runs StoreClusters. [ManagedCluster] is the loop: [Observer] observes, [Planner] chooses one
/// step, and [StepExecutor] performs it.
///
/// The golden files in `src/test/resources/plan` are the planner's specification.
@NullMarked
package io.kvorum.operator.cluster;

import org.jspecify.annotations.NullMarked;
