/// The operator's entry point and wiring.
///
/// One reconciliation (`reconcile.ClusterReconciler`) runs through these packages:
///
/// 1. `observe` reads Kubernetes and the members.
/// 2. `plan` chooses one step. Its `FailureDetector` decides whether a member has failed.
/// 3. `act` performs the step, with the objects that `pods` builds.
/// 4. `status` computes the StoreCluster's status.
///
/// `CONTRIBUTING.md` explains how to add a field to StoreCluster.
@NullMarked
package io.kvorum.operator;

import org.jspecify.annotations.NullMarked;
