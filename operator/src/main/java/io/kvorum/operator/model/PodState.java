package io.kvorum.operator.model;

import java.time.Duration;
import java.util.Locale;
import java.util.OptionalInt;
import java.util.Set;

/// A member's Pod as Kubernetes shows it.
public sealed interface PodState {

  /// There is no Pod.
  record Absent() implements PodState {}

  /// The Pod exists. `exitCode` is from the container's latest termination, and `restarts` counts
  /// them. Both are forgotten once the container has run for ten minutes. `initialPeerUrls` are the
  /// URLs in `--initial-cluster`.
  record Present(
      String uid,
      boolean terminating,
      Phase phase,
      boolean ready,
      String template,
      Role role,
      NodeState node,
      Problem problem,
      int restarts,
      OptionalInt exitCode,
      Set<String> initialPeerUrls,
      Placement placement)
      implements PodState {

    public Present withOrderedNode() {
      Placement at = placement;
      return new Present(
          uid,
          terminating,
          phase,
          ready,
          template,
          role,
          node,
          problem,
          restarts,
          exitCode,
          initialPeerUrls,
          new Placement(
              at.node, at.zone, at.restricted, at.cordons, at.narrowed, at.enlarged, true));
    }
  }

  /// Where the Pod runs. `node` and `zone` are empty if they are unknown.
  ///
  /// @param restricted whether the operator has kept the Pod away from other members
  /// @param cordons how many cordoned nodes the scheduler left out when it last rejected the Pod
  /// @param narrowed whether the spec rules out nodes that this Pod may have
  /// @param enlarged whether the spec requests more resources than this Pod has
  /// @param nodeOrdered whether an autoscaler is starting a node for this Pod
  record Placement(
      String node,
      String zone,
      boolean restricted,
      int cordons,
      boolean narrowed,
      boolean enlarged,
      boolean nodeOrdered) {
    public static final Placement NONE = new Placement("", "", false, 0, false, false);

    /// The longest wait for a node that an autoscaler has ordered. It may never come.
    public static final Duration ORDER_LIMIT = Duration.ofMinutes(5);

    /// What the Pod itself shows. Only Events tell of an ordered node.
    public Placement(
        String node,
        String zone,
        boolean restricted,
        int cordons,
        boolean narrowed,
        boolean enlarged) {
      this(node, zone, restricted, cordons, narrowed, enlarged, false);
    }
  }

  /// The Pod's phase.
  enum Phase {
    PENDING,
    RUNNING,
    /// Succeeded or Failed: it never runs again.
    FINISHED
  }

  /// The role in the Pod's label, which decides whether it receives client traffic.
  enum Role {
    /// Also a member that is not known to vote.
    LEARNER,
    VOTER,
    /// The Pod has the member's volume, but does not run the store.
    SUSPENDED;

    public String text() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /// The state of the Pod's node.
  enum NodeState {
    UNBOUND,
    READY,
    NOT_READY,
    GONE,
    /// The operator may not read Nodes.
    UNKNOWN;

    public boolean mayBeReady() {
      return this == READY || this == UNKNOWN;
    }
  }

  /// Why the container is not running, according to Kubernetes.
  enum Problem {
    NONE,
    UNSCHEDULABLE,
    IMAGE,
    CONFIGURATION,
    OUT_OF_MEMORY,
    EVICTED,
    /// The Pod is scheduled, but has been starting or terminating for minutes too long.
    STUCK,
    /// The container has been running for ten minutes without being ready.
    UNREADY
  }
}
