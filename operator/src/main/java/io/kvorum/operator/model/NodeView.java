package io.kvorum.operator.model;

/// A Kubernetes node as a place for a member.
///
/// @param zone empty if it has none
/// @param open whether a member's Pod may go there, as far as labels, taints and health can tell
public record NodeView(String zone, boolean ready, boolean cordoned, boolean open) {}
