package io.kvorum.operator.tls;

import io.fabric8.kubernetes.api.model.Pod;
import io.kvorum.operator.pods.ClusterSettings;
import io.kvorum.operator.pods.MemberArguments;
import io.kvorum.operator.pods.Plane;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// The state of a cluster's certificates.
///
/// @param fault what the user has to fix, with the object's name; empty if nothing
/// @param waiting what a rotation is waiting for; empty if none is in progress
/// @param usable whether every plane has a bundle that a new Pod can mount
/// @param authorities the CA certificates in the bundles, as PEM
/// @param expiries when the bundle of each plane expires
public record TlsState(
    String fault,
    String waiting,
    boolean usable,
    String authorities,
    Map<Plane, Instant> expiries) {

  public static final TlsState NONE = new TlsState("", "", true, "", Map.of());

  /// The state that can be derived without reading any Secret.
  public static TlsState bySpec(ClusterSettings settings, List<Pod> pods) {
    String fault =
        "spec.tls.peer: peer TLS is already enabled and cannot be turned off;"
            + " restore the previous spec.tls.peer";
    return settings.tls(Plane.PEER) == null
            && pods.stream().anyMatch(MemberArguments::encryptsToPeers)
        ? new TlsState(fault, "", false, "", Map.of())
        : NONE;
  }

  /// Combines the states of two planes.
  TlsState and(TlsState other) {
    boolean both = usable && other.usable;
    var all = new HashMap<>(expiries);
    all.putAll(other.expiries);
    return new TlsState(
        fault.isEmpty() ? other.fault : fault,
        waiting.isEmpty() ? other.waiting : waiting,
        both,
        both ? authorities + other.authorities : "",
        Map.copyOf(all));
  }

  /// When the first bundle expires; [Instant#MAX] if there is none.
  public Instant expires() {
    return expiries.values().stream().min(Comparator.naturalOrder()).orElse(Instant.MAX);
  }

  /// The reason why new Pods cannot be created; empty if they can.
  public String refusal() {
    return usable ? "" : fault.isEmpty() ? waiting : fault;
  }
}
