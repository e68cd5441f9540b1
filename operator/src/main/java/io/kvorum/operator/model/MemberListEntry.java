package io.kvorum.operator.model;

/// An entry of the store's member list. `health` is the response from its client URL, and is used
/// only for members that the operator did not add.
public record MemberListEntry(
    String id, String name, String peerUrl, boolean learner, MemberHealth health) {}
