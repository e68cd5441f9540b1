package io.kvorum.operator.tls;

import java.time.Instant;

/// How the certificates of a cluster stand.
///
/// @param fault what somebody has to mend, with the object's name; empty if nothing
/// @param waiting what a change of certificates waits for; empty if none is under way
/// @param usable whether every plane has a bundle that a new Pod can mount
/// @param authorities the text of those in the bundles
/// @param expires when the first certificate in a bundle does
public record Encryption(
    String fault, String waiting, boolean usable, String authorities, Instant expires) {

  public static final Encryption NONE = new Encryption("", "", true, "", Instant.MAX);

  /// This plane and another, as one.
  Encryption and(Encryption other) {
    boolean both = usable && other.usable;
    return new Encryption(
        fault.isEmpty() ? other.fault : fault,
        waiting.isEmpty() ? other.waiting : waiting,
        both,
        both ? authorities + other.authorities : "",
        expires.isBefore(other.expires) ? expires : other.expires);
  }

  /// Why no member may be given a new Pod; empty if it may.
  public String refusal() {
    return usable ? "" : fault.isEmpty() ? waiting : fault;
  }
}
