/// What the planner reads and what it answers: [DesiredState], [ObservedState] and [Step]. It uses
/// no clock, network or Kubernetes client.
///
/// [Situation] has the queries that all rules share. [FailureDetector] decides whether a member has
/// failed, and [DataSafety] vetoes every step that could lose data.
@NullMarked
package io.kvorum.operator.model;

import org.jspecify.annotations.NullMarked;
