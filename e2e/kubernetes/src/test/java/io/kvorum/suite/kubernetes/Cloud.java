package io.kvorum.suite.kubernetes;

import com.fasterxml.jackson.databind.JsonNode;
import io.fabric8.kubernetes.api.model.Quantity;
import io.kvorum.testkit.Pacing;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/// The machines of a cloud, as nodes of the local Kubernetes. They belong to pools, stand in three
/// zones, and take a while to start. Each has room for one member, unless its pool has large nodes.
/// Any thread may call it.
final class Cloud {
  static final String HOSTNAME = "kubernetes.io/hostname";
  static final String POOL = "cloud.example/pool";
  static final String ZONE = "topology.kubernetes.io/zone";
  static final List<String> ZONES = List.of("a", "b", "c");

  /// The time from the order of a node until it registers.
  static final Duration START_TIME =
      Duration.ofSeconds(Long.getLong("suite.platform.nodeSeconds", 90));

  /// A drain asks again after this time.
  private static final Duration BETWEEN_EVICTIONS = Duration.ofSeconds(2);

  /// Enough for a member with the default resources and for the operator, but not for two members.
  private static final long ROOM_BYTES = 1536L << 20;

  /// A large node has room for this many members.
  private static final int LARGE = 3;

  /// A machine, from its order until it is deleted.
  record Node(String name, String pool, String zone) {
    Map<String, String> labels() {
      return Map.of(HOSTNAME, name, POOL, pool, ZONE, zone);
    }
  }

  private final LocalKubernetes kubernetes;
  private final Consumer<String> log;
  private final AutoscalerRules rules;
  private final long memoryBytes;
  private final AtomicInteger serial = new AtomicInteger();
  private final List<Node> nodes = new CopyOnWriteArrayList<>();
  private final Map<Node, Long> startingUntilNanos = new ConcurrentHashMap<>();
  private final Set<Node> closed = ConcurrentHashMap.newKeySet();
  private final Set<String> largePools = ConcurrentHashMap.newKeySet();
  private final Set<String> lostZones = ConcurrentHashMap.newKeySet();

  /// Takes over a Kubernetes with one node, which it deletes.
  Cloud(LocalKubernetes kubernetes, AutoscalerRules rules, Consumer<String> log) {
    this.rules = rules;
    this.kubernetes = kubernetes;
    this.log = log;
    kubernetes.kubectl("wait", "node/node-1", "--for=condition=Ready", "--timeout=1m");
    JsonNode memory = kubernetes.get("/api/v1/nodes/node-1").at("/status/allocatable/memory");
    this.memoryBytes = new Quantity(memory.asText()).getNumericalAmount().longValue();
    kubernetes.kubectl("delete", "node", "node-1");
  }

  /// The nodes of a pool, with those that are still starting.
  List<Node> nodes(String pool) {
    return nodes.stream().filter(node -> node.pool().equals(pool)).toList();
  }

  Node node(String name) {
    return nodes.stream().filter(node -> node.name().equals(name)).findFirst().orElseThrow();
  }

  /// The nodes that take Pods, or will when they have started.
  List<Node> openNodes() {
    return nodes.stream().filter(node -> !closed.contains(node) && works(node.zone())).toList();
  }

  boolean works(String zone) {
    return !lostZones.contains(zone);
  }

  boolean isStarting(Node node) {
    return startingUntilNanos.containsKey(node);
  }

  /// Gives the pool's next nodes room for several members.
  void useLargeNodes(String pool) {
    largePools.add(pool);
  }

  /// Gives a pool a node in each zone, at once.
  void provide(String pool) {
    ZONES.forEach(zone -> register(order(pool, zone, Duration.ZERO)));
  }

  /// Orders a node. [#registerStartedNodes] brings it.
  Node order(String pool, String zone) {
    return order(pool, zone, START_TIME);
  }

  private Node order(String pool, String zone, Duration startTime) {
    var node = new Node("%s-%s%d".formatted(pool, zone, serial.incrementAndGet()), pool, zone);
    startingUntilNanos.put(node, System.nanoTime() + startTime.toNanos());
    nodes.add(node);
    return node;
  }

  /// Orders a node in each of the zones, and waits until they take Pods.
  void add(String pool, List<String> zones) {
    for (Node node : zones.stream().map(zone -> order(pool, zone)).toList()) {
      Kubernetes.await(
          node.name() + " takes Pods",
          START_TIME.plus(Kubernetes.COMMAND_BOUND),
          () -> {
            JsonNode found = kubernetes.get("/api/v1/nodes/" + node.name());
            return !found.isMissingNode() && found.at("/spec/taints").isEmpty();
          });
    }
  }

  void registerStartedNodes() {
    startingUntilNanos.forEach((node, end) -> {
      if (System.nanoTime() - end >= 0) {
        register(node);
      }
    });
  }

  /// Every local node reports much memory, so a static Pod reserves most of it. That Pod comes
  /// first, or the scheduler could see the node without it.
  private synchronized void register(Node node) {
    if (startingUntilNanos.remove(node) == null) {
      return;
    }
    long reservedBytes = memoryBytes - ROOM_BYTES * (largePools.contains(node.pool()) ? LARGE : 1);
    kubernetes.apply(
        """
        apiVersion: v1
        kind: Pod
        metadata: {name: %1$s, namespace: kube-system, annotations: {kubernetes.io/config.mirror: reserve}}
        spec:
          nodeName: %1$s
          tolerations: [{operator: Exists}]
          containers: [{name: reserve, image: busybox, command: [sleep, 1d], resources: {requests: {memory: %2$d}}}]
        ---
        apiVersion: v1
        kind: Node
        metadata:
          name: %1$s
          labels: {kubernetes.io/hostname: %1$s, %3$s: %4$s, %5$s: %6$s}
        """
            .formatted(node.name(), reservedBytes, POOL, node.pool(), ZONE, node.zone()));
    log.accept(node.name() + " has started");
  }

  /// Keeps new Pods off the node, as the platform does before a drain.
  void close(Node node) {
    closed.add(node);
    switch (rules) {
      case CLUSTER_AUTOSCALER -> kubernetes.kubectl("cordon", node.name());
      case KARPENTER ->
          kubernetes.kubectl(
              "taint", "--overwrite", "node", node.name(), "karpenter.sh/disrupted:NoSchedule");
    }
  }

  /// Evicts the node's Pods as their budgets allow. Fails if that takes longer than the bound.
  void drain(Node node, Duration bound) {
    close(node);
    Kubernetes.await(node.name() + " is drained", bound, () -> evictPods(node));
    log.accept(node.name() + " is drained");
  }

  /// Asks once for the eviction of each Pod, and returns whether none was left. `kubectl drain`
  /// would cordon the node.
  private boolean evictPods(Node node) {
    List<JsonNode> pods =
        kubernetes
            .get("/api/v1/pods?fieldSelector=spec.nodeName=" + node.name())
            .path("items")
            .valueStream()
            .map(pod -> pod.path("metadata"))
            .filter(pod -> !pod.path("annotations").has("kubernetes.io/config.mirror"))
            .toList();
    for (JsonNode pod : pods) {
      // The UID keeps it from evicting the member's next Pod, which has the same name.
      kubernetes.tryKubectl(
          """
          {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": %s},
           "deleteOptions": {"preconditions": {"uid": %s}}}
          """
              .formatted(pod.path("name"), pod.path("uid")),
          "create",
          "--filename=-",
          "--raw=/api/v1/namespaces/%s/pods/%s/eviction"
              .formatted(pod.path("namespace").asText(), pod.path("name").asText()));
    }
    if (!pods.isEmpty()) {
      Pacing.pause(BETWEEN_EVICTIONS);
    }
    return pods.isEmpty();
  }

  /// Takes a spot node back. Its Pods are evicted at the notice, and it goes whether or not they
  /// have ended.
  void reclaim(Node node, Duration notice) {
    close(node);
    evictPods(node);
    Pacing.pause(notice);
    delete(node);
  }

  /// Ends the machine with its processes and its local volumes, or cancels its order.
  synchronized void delete(Node node) {
    nodes.remove(node);
    if (startingUntilNanos.remove(node) == null) {
      kubernetes.kubectl("delete", "node", node.name());
    }
    log.accept(node.name() + " is deleted");
  }

  /// The zone's nodes fall silent, and it gets no new ones. Its Node objects stay.
  void loseZone(String zone) {
    lostZones.add(zone);
    inZone(zone).parallelStream().forEach(kubernetes::powerOff);
    log.accept("zone " + zone + " is lost");
  }

  void returnZone(String zone) {
    inZone(zone).parallelStream().forEach(kubernetes::powerOn);
    lostZones.remove(zone);
    log.accept("zone " + zone + " is back");
  }

  private List<String> inZone(String zone) {
    return nodes.stream().filter(node -> node.zone().equals(zone)).map(Node::name).toList();
  }
}
