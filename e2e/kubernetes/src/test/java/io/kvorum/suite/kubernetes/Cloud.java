package io.kvorum.suite.kubernetes;

import com.fasterxml.jackson.databind.JsonNode;
import io.fabric8.kubernetes.api.model.Quantity;
import io.kvorum.testkit.Pacing;
import io.kvorum.testkit.Program;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/// The machines of a cloud, as nodes of the local Kubernetes. They belong to pools, stand in three
/// zones, and take a while to start. Each has room for one member. Any thread may call it.
final class Cloud {
  static final String POOL = "cloud.example/pool";
  static final String ZONE = "topology.kubernetes.io/zone";
  static final List<String> ZONES = List.of("a", "b", "c");

  /// The time from the order of a node until it registers.
  static final Duration START_TIME =
      Duration.ofSeconds(Long.getLong("suite.platform.nodeSeconds", 90));

  /// Enough for a member with the default resources and for the operator, but not for two members.
  private static final long ROOM_BYTES = 1536L << 20;

  /// A machine, from its order until it is deleted.
  record Node(String name, String pool, String zone) {
    Map<String, String> labels() {
      return Map.of("kubernetes.io/hostname", name, POOL, pool, ZONE, zone);
    }
  }

  private final LocalKubernetes kubernetes;
  private final Consumer<String> log;
  private final long reservedBytes;
  private final AtomicInteger serial = new AtomicInteger();
  private final List<Node> nodes = new CopyOnWriteArrayList<>();
  private final Map<Node, Long> startingUntilNanos = new ConcurrentHashMap<>();
  private final Set<Node> cordoned = ConcurrentHashMap.newKeySet();
  private final Set<String> lostZones = ConcurrentHashMap.newKeySet();

  /// Takes over a Kubernetes with one node, which it deletes.
  Cloud(LocalKubernetes kubernetes, Consumer<String> log) {
    this.kubernetes = kubernetes;
    this.log = log;
    kubernetes.kubectl("wait", "node/node-1", "--for=condition=Ready", "--timeout=1m");
    JsonNode memory = kubernetes.get("/api/v1/nodes/node-1").at("/status/allocatable/memory");
    this.reservedBytes =
        new Quantity(memory.asText()).getNumericalAmount().longValue() - ROOM_BYTES;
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
    return nodes.stream().filter(node -> !cordoned.contains(node) && works(node.zone())).toList();
  }

  boolean works(String zone) {
    return !lostZones.contains(zone);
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

  void cordon(Node node) {
    cordoned.add(node);
    kubernetes.kubectl("cordon", node.name());
  }

  /// Evicts the node's Pods as their budgets allow. Fails if that takes longer than the bound.
  void drain(Node node, Duration bound) {
    Program.Result result =
        drainCommand(node)
            .with("--timeout=" + bound.toSeconds() + "s")
            .run(bound.plus(Kubernetes.COMMAND_BOUND));
    if (result.exitCode() != 0) {
      throw new AssertionError(
          "%s is not drained after %d s: %s"
              .formatted(
                  node.name(), bound.toSeconds(), result.errors().lines().distinct().toList()));
    }
    log.accept(node.name() + " is drained");
  }

  private Program.Launch drainCommand(Node node) {
    cordoned.add(node);
    return kubernetes.launch("drain", node.name(), "--ignore-daemonsets", "--delete-emptydir-data");
  }

  /// Takes a spot node back. It is drained during the notice, and goes whether or not that is done.
  void reclaim(Node node, Duration notice) {
    try (Program _ = drainCommand(node).start()) {
      Pacing.pause(notice);
    }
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
