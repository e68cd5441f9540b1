package io.kvorum.operator.model;

/// A Kubernetes node as a place for a member.
///
/// @param zone empty if it has none
/// @param cordoned whether it has a cordon, or the taint with which an autoscaler drains it
/// @param closed whether it takes no Pod for now: it is cordoned, or tainted for a condition such
///   as disk pressure
/// @param fits whether its labels, taints and size admit a Pod of the spec once it is not closed
/// @param open whether a new member may go there: it fits, is not closed, and has been ready for a
///   while
public record NodeView(
    String zone, boolean ready, boolean cordoned, boolean closed, boolean fits, boolean open) {}
