package io.kvorum.operator.cluster;

import io.kvorum.operator.model.ClusterRecord;
import io.kvorum.operator.model.NodeView;
import io.kvorum.operator.model.ObservedState.BootstrapState;
import io.kvorum.operator.model.ObservedState.ObjectName;
import io.kvorum.operator.model.ObservedState.Supports;
import io.kvorum.operator.model.OperationRequest;
import io.kvorum.operator.model.PodState;
import io.kvorum.operator.model.PodState.NodeState;
import io.kvorum.operator.model.PodState.Role;
import io.kvorum.operator.model.Scheme;
import io.kvorum.operator.model.Spread;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.model.VolumeState;
import io.kvorum.operator.model.effects.MemberObjects.Claim;
import io.kvorum.operator.model.effects.MemberObjects.Recorded;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// Pods, volumes, nodes and records, with the ways they move by themselves.
final class FakeKubernetes {

  static final Duration NODE_NOT_READY_AFTER = Duration.ofSeconds(40);
  static final Duration NODE_EVICTS_AFTER = Duration.ofSeconds(340);

  /// The time from a Pod that fits no node to the node that the autoscaler adds for it.
  static final Duration NODE_ARRIVES_AFTER = Duration.ofSeconds(90);

  /// The kubelet forgets the restarts of a container that has run for this long.
  static final Duration STABLE = Duration.ofMinutes(10);

  /// The storage system has no room for a larger volume, though the API takes its claim.
  static final long LARGEST_VOLUME = 10_000_000;

  static final long VOLUME_BYTES = 1_000_000;

  /// It stands for all volumes whose metadata needs repair.
  static final ObjectName SOME_VOLUME = new ObjectName(ObjectName.Kind.VOLUME, "a volume");

  private static final Duration STUCK_AFTER = Duration.ofMinutes(5);

  /// A Pod; mutable, because it lives.
  static final class Pod {
    final String uid;
    String template;
    final Step.StartsAs startsAs;
    final Scheme scheme;

    /// Whether it has what TLS between members takes.
    final boolean hasFiles;

    final String predecessor;
    final Spread.Avoided avoided;
    Set<String> initialPeerUrls = Set.of();
    Role role = Role.LEARNER;
    boolean terminating;
    boolean finished;
    int node = -1;
    Instant scheduledAt = Instant.EPOCH;
    boolean mounted;
    Instant next;
    boolean running;
    boolean startedCutOff;
    Instant runningSince;
    Instant readyAt = Instant.EPOCH;
    int restarts;
    OptionalInt exitCode = OptionalInt.empty();
    PodState.Problem problem = PodState.Problem.NONE;

    /// The cordoned nodes at the scheduler's last attempt.
    int cordons;

    /// What its spec causes on any node.
    PodState.Problem defect = PodState.Problem.NONE;

    /// Its spec makes the member exit at once, with this code; 0 if it does not.
    int exitsWith;

    /// Its spec keeps the member from reaching any other.
    boolean cutOff;

    Pod(String uid, String template, boolean hasFiles, Step.CreatePod step, Instant now) {
      this.uid = uid;
      this.template = template;
      this.startsAs = step.startsAs();
      this.scheme = step.peerScheme();
      this.hasFiles = hasFiles;
      this.predecessor = step.predecessor();
      this.avoided = step.avoided();
      this.next = now.plusSeconds(2);
      this.runningSince = now;
    }

    /// Takes over what a step has written. A member ends as soon as its Pod is deleted.
    void follow(PodState.Present written) {
      initialPeerUrls = written.initialPeerUrls();
      role = written.role();
      terminating = written.terminating();
      running &= !terminating;
    }
  }

  /// A volume claim; `identity` is the member ID written on it, once one was.
  static final class Volume {
    final String uid;
    long bytes;
    long capacity;

    /// The size in the spec when the operator last asked for space.
    long askedBytes;

    Scheme peerScheme;
    boolean terminating;

    /// The source that its cluster was restored from; empty if there is none.
    String restoredFrom = "";

    /// A member that starts on it finds its data damaged.
    boolean damaged;

    /// A member that runs on it exits after ten seconds, with this code; 0 if it does not.
    int failsWith;

    /// A member that runs on it reaches no other.
    boolean cutOff;

    /// A member that runs on it votes, but is slow.
    boolean slow;

    /// A member that runs on it does not answer the operator in time.
    boolean missesCalls;

    /// Its member has a leader, but is not ready and does not say why.
    boolean failsProbes;

    /// Not 0 if its keys differ from those that were written.
    int wrongKeys;

    /// It is of a class that the spec no longer names.
    boolean ofFormerClass;

    /// The UID of the StoreMember that it was created for.
    String createdFor = "";

    boolean redundant;
    boolean markedAsOtherData;

    /// Set if it holds a store of its own, with writes that [FakeStore] lacks: its cluster ID.
    @Nullable String otherStore;

    /// No node can mount it.
    boolean unmountable;

    /// Its class does not exist, so it is never bound.
    boolean lacksClass;

    int node = -1;
    @Nullable String identity;

    Volume(String uid, long bytes, Scheme peerScheme) {
      this.peerScheme = peerScheme;
      this.uid = uid;
      this.bytes = bytes;
    }

    /// Takes over what a step has written, beside the StoreMember with this UID.
    void follow(Claim claim, String memberUid) {
      var written = (VolumeState.Present) claim.state();
      askedBytes = written.bytes() == bytes ? askedBytes : written.bytes();
      bytes = written.bytes();
      terminating = written.terminating();
      createdFor = written.found() ? "" : memberUid;
      redundant = claim.redundant();
      markedAsOtherData = claim.otherData();
    }
  }

  /// Why the API rejected a write: it validates objects, and would say the same again.
  static final class Forbidden extends RuntimeException {
    private static final long serialVersionUID = 1L;

    Forbidden(String message) {
      super(message);
    }
  }

  final TreeMap<String, Pod> pods = new TreeMap<>();
  final TreeMap<String, Volume> volumes = new TreeMap<>();
  final TreeMap<String, Recorded> storeMembers = new TreeMap<>();

  /// The StoreOperations by name, in the order of their creation; finished ones too.
  final Map<String, OperationRequest> requests = new LinkedHashMap<>();

  final Map<Integer, Instant> deadNodes = new HashMap<>();
  boolean deletesLostNodes;
  boolean hidesNodes;
  final Set<Integer> cordoned = new HashSet<>();
  int nodes = 5;

  /// The nodes that do not exist: they were deleted, or have not arrived.
  final Set<Integer> absent = new HashSet<>();

  /// The absent nodes that the autoscaler adds when a Pod needs them.
  final Set<Integer> onDemand = new TreeSet<>();

  private final Map<Integer, Instant> arrivals = new TreeMap<>();

  /// The nodes' pools, where they have one. The template `NAME@POOL` has a nodeSelector.
  private final Map<Integer, String> pools = new HashMap<>();

  /// The number of zones; 0 if nodes have none.
  int zones;

  /// Whether a volume can be attached to any node of its zone.
  boolean volumesMove;

  /// Whether the scheduler puts other things before the Pods' wish to be apart.
  boolean packs;

  /// Nodes that look open, but have no room for another Pod.
  final Set<Integer> full = new HashSet<>();

  /// The template for which other Pods have left no room, by node.
  final Map<Integer, String> tooSmallFor = new HashMap<>();

  /// Templates whose Pods no node takes, and those the API does not.
  final Set<String> unplaceable = new HashSet<>();

  final Set<String> rejected = new HashSet<>();

  /// Names of volume claims that other people have.
  final Set<String> foreign = new HashSet<>();

  /// Names whose objects an earlier cluster left.
  final TreeSet<String> earlier = new TreeSet<>();

  private BootstrapState earlierState = BootstrapState.ABSENT;

  /// What a quota allows.
  int mostPods = Integer.MAX_VALUE;

  long largestVolume = LARGEST_VOLUME;
  boolean volumesGrow = true;

  Supports supports =
      new Supports(
          false,
          false,
          List.of(),
          OptionalInt.empty(),
          BootstrapState.ABSENT,
          false,
          List.of(),
          false);
  ClusterRecord clusterRecord = ClusterRecord.NONE;
  long stateVersion;
  private int uids;

  /// The StoreCluster is deleted, with its objects or without, and applied again. Volumes stay.
  void startOver(boolean orphan) {
    earlier.addAll(volumes.keySet());
    earlierState = orphan ? supports.bootstrapState() : BootstrapState.ABSENT;
    if (orphan) {
      earlier.addAll(storeMembers.keySet());
    } else {
      storeMembers.clear();
      pods.values()
          .forEach(pod -> {
            pod.terminating = true;
            pod.running = false;
          });
    }
    supports =
        supports
            .withReportedAsFormed(false)
            .withPeerService(false)
            .withClientService(false)
            .withDisruptionBudget(OptionalInt.empty())
            .withBootstrapState(BootstrapState.ABSENT);
    clusterRecord = ClusterRecord.NONE;
    stateVersion++;
  }

  void inherit() {
    if (!earlier.isEmpty()) {
      earlier.clear();
      supports = supports.withBootstrapState(earlierState);
    }
  }

  void deleteClientService() {
    supports = supports.withClientService(false);
  }

  /// As an earlier operator left them: Kubernetes would delete the volumes with the cluster.
  void ownVolumes() {
    supports = supports.withMislabelled(List.of(SOME_VOLUME));
  }

  String newUid() {
    uids++;
    return "uid" + uids;
  }

  NodeState node(Pod pod, Instant now) {
    return pod.node < 0
        ? NodeState.UNBOUND
        : looksReady(pod.node, now) ? NodeState.READY : NodeState.NOT_READY;
  }

  private boolean looksReady(int node, Instant now) {
    Instant dead = deadNodes.get(node);
    return dead == null || !now.isAfter(dead.plus(NODE_NOT_READY_AFTER));
  }

  static String nodeName(int node) {
    return node < 0 ? "" : "node-" + (node + 1);
  }

  String zone(int node) {
    return zones == 0 || node < 0 ? "" : "zone" + node % zones;
  }

  /// The nodes as places for a Pod of this template.
  Map<String, NodeView> views(Instant now, String template) {
    var views = new HashMap<String, NodeView>();
    for (int node : presentNodes()) {
      boolean ready = looksReady(node, now);
      boolean fits = selects(template, node);
      boolean closed = cordoned.contains(node);
      views.put(
          nodeName(node),
          new NodeView(zone(node), ready, closed, closed, fits, ready && fits && !closed));
    }
    views.values().removeIf(view -> hidesNodes || (deletesLostNodes && !view.ready()));
    return views;
  }

  List<Integer> presentNodes() {
    return IntStream.range(0, nodes).filter(node -> !absent.contains(node)).boxed().toList();
  }

  /// The template's `@POOL`; empty if it has no nodeSelector.
  static String selector(String template) {
    int start = template.indexOf('@');
    return start < 0 ? "" : template.substring(start);
  }

  boolean selects(String template, int node) {
    String pool = selector(template);
    return pool.isEmpty() || pool.equals(pools.get(node));
  }

  /// Adds an absent node with the zone and the pool of this one, and returns it.
  int planNodeLike(int node) {
    while (!zone(nodes).equals(zone(node))) {
      absent.add(nodes++);
    }
    return planNode(pools.getOrDefault(node, ""));
  }

  /// Adds an absent node to the pool, and returns it.
  int planNode(String pool) {
    pools.put(nodes, pool);
    absent.add(nodes);
    return nodes++;
  }

  /// Lets an absent node arrive, at once or when a Pod needs it.
  void provide(int node, boolean late) {
    if (late) {
      onDemand.add(node);
    } else {
      absent.remove(node);
    }
  }

  /// Deletes the node with its Pods. Volumes that cannot move are out of reach from then on.
  void deleteNode(int node) {
    absent.add(node);
    cordoned.remove(node);
    pods.values().removeIf(pod -> pod.node == node);
  }

  /// The scheduler's word lags behind an uncordon, which only those can tell who see the nodes.
  int cordonsMetBy(Pod pod) {
    return pod.node >= 0 ? 0 : hidesNodes ? cordoned.size() : pod.cordons;
  }

  boolean nodeAlive(Pod pod) {
    return pod.node >= 0 && !deadNodes.containsKey(pod.node);
  }

  /// Scheduling, eviction from dead nodes, and the end of what is terminating.
  void tick(Instant now) {
    arrivals.forEach((node, time) -> {
      if (!now.isBefore(time) && onDemand.remove(node)) {
        absent.remove(node);
      }
    });
    volumes.values().stream()
        .filter(volume -> volume.bytes <= largestVolume && !volume.lacksClass)
        .forEach(volume -> volume.capacity = volume.bytes);
    for (var named : pods.entrySet()) {
      schedule(named.getKey(), named.getValue(), now);
      mount(named.getKey(), named.getValue(), now);
      Instant dead = deadNodes.get(named.getValue().node);
      if (dead != null) {
        named.getValue().running = false;
        if (now.isAfter(dead.plus(NODE_EVICTS_AFTER))) {
          named.getValue().terminating = true;
        }
      }
    }
    pods.values().removeIf(p -> p.terminating && (p.node < 0 || !deadNodes.containsKey(p.node)));
    volumes.entrySet().removeIf(v -> v.getValue().terminating && !pinsVolume(v.getKey()));
  }

  /// Whether a Pod on a node uses the volume, which then stays although it is being deleted.
  private boolean pinsVolume(String name) {
    Pod pod = pods.get(name);
    return pod != null && pod.node >= 0;
  }

  private void schedule(String name, Pod pod, Instant now) {
    Volume volume = volumes.get(name);
    if (pod.node < 0) {
      pod.cordons =
          (int) views(now, pod.template).values().stream().filter(NodeView::cordoned).count();
    }
    if (pod.node >= 0 || pod.terminating || volume == null) {
      return;
    }
    int node = bestNode(pod, volume);
    if (node < 0) {
      bestNode(pod, volume, onDemand::contains)
          .ifPresent(needed -> arrivals.putIfAbsent(needed, now.plus(NODE_ARRIVES_AFTER)));
    }
    boolean nowhere =
        node < 0
            || unplaceable.contains(pod.template)
            || pod.defect == PodState.Problem.UNSCHEDULABLE
            || volume.terminating
            || volume.capacity == 0;
    if (nowhere) {
      pod.problem = PodState.Problem.UNSCHEDULABLE;
      return;
    }
    pod.problem = PodState.Problem.NONE;
    pod.node = node;
    pod.scheduledAt = now;
    volume.node = node;
  }

  private void mount(String name, Pod pod, Instant now) {
    Volume volume = volumes.get(name);
    if (pod.node >= 0 && !pod.mounted && volume != null) {
      pod.mounted =
          !volume.unmountable && (pod.defect == PodState.Problem.NONE || pod.exitsWith != 0);
      boolean stuck = !pod.mounted && now.isAfter(pod.scheduledAt.plus(STUCK_AFTER));
      pod.problem = stuck ? PodState.Problem.STUCK : PodState.Problem.NONE;
      if (pod.defect != PodState.Problem.NONE && pod.defect != PodState.Problem.STUCK) {
        pod.problem = pod.defect;
      }
    }
  }

  /// The node that the scheduler chooses; -1 if none fits.
  int bestNode(Pod pod, Volume volume) {
    return bestNode(pod, volume, node -> !absent.contains(node)).orElse(-1);
  }

  private Optional<Integer> bestNode(Pod pod, Volume volume, IntPredicate among) {
    return IntStream.range(0, nodes)
        .filter(node -> among.test(node) && selects(pod.template, node))
        .filter(node -> !pod.template.equals(tooSmallFor.get(node)))
        .filter(node ->
            volume.node < 0
                ? !full.contains(node)
                : node == volume.node
                    || (volumesMove
                        && !full.contains(node)
                        && zone(node).equals(zone(volume.node))))
        .filter(node -> !deadNodes.containsKey(node) && !cordoned.contains(node))
        .filter(node ->
            !pod.avoided.nodes().contains(nodeName(node))
                && !pod.avoided.zones().contains(zone(node)))
        .boxed()
        .min(Comparator.comparingInt(node -> packs ? 0 : crowd(pod, node)));
  }

  private int crowd(Pod pod, int node) {
    int crowd = 0;
    for (var other : pods.entrySet()) {
      int there = other.getKey().equals(pod.predecessor) ? -1 : other.getValue().node;
      crowd +=
          there == node ? 10 : there >= 0 && zones > 0 && there % zones == node % zones ? 1 : 0;
    }
    return crowd;
  }
}
