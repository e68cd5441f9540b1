package io.kvorum.node.core.raft;

/// A message and its recipient.
public record Envelope(MemberId to, Message message) {}
