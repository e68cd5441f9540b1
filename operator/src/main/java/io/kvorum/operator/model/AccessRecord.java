package io.kvorum.operator.model;

import io.kvorum.crds.Access;

/// The part of the [ClusterRecord] about whom the cluster serves.
///
/// @param inForce the last settings that took effect. They apply where the spec is silent.
/// @param completesSpec whether the spec alone would admit more clients under the operator of 0.1.0
public record AccessRecord(Access inForce, boolean completesSpec) {}
