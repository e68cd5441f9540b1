/// The planner: a pure function from [DesiredState] and [ObservedState] to the next [Step]. It uses
/// no clock, network or Kubernetes client.
///
/// - [Planner] lists the rules in order of priority. Start there.
/// - [FailureDetector] decides whether a member has failed, and [MembershipRules] when to replace
///   it.
/// - [DataSafety] vetoes every step that could lose data.
/// - [RestoreRules] starts a cluster from a backup, and [RecoveryRules] from a survivor.
/// - [Forecast] runs the planner against a model, for `kubectl kvorum plan`.
///
/// The golden files in `src/test/resources/plan` are the specification.
@NullMarked
package io.kvorum.operator.plan;

import org.jspecify.annotations.NullMarked;
