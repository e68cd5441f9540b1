package io.kvorum.node.server.pipeline.scheduling;

/// What may be stored until the next tick.
///
/// @param maxBytes what this member's disk can take, whatever the rate
/// @param burstBytes what this member may store regardless of the rate
/// @param pacedBytes the cluster's rate, times the length of a tick
public record Allowance(long maxBytes, long burstBytes, double pacedBytes, int members) {
  public static final Allowance UNLIMITED = new Allowance(Long.MAX_VALUE, Long.MAX_VALUE, 0, 1);
}
