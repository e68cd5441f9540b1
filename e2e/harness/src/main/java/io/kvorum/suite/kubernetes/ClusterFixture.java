package io.kvorum.suite.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.kvorum.node.proto.etcd.ClusterGrpc;
import io.kvorum.node.proto.etcd.MaintenanceGrpc;
import io.kvorum.node.proto.etcd.Member;
import io.kvorum.node.proto.etcd.MemberListRequest;
import io.kvorum.node.proto.etcd.StatusRequest;
import io.kvorum.node.proto.etcd.StatusResponse;
import io.kvorum.suite.history.StoreClient;
import io.kvorum.suite.history.Workload;
import io.kvorum.testkit.Effort;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SortedMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;

/// A StoreCluster that a test creates, scales, damages and watches with kubectl, while clients
/// write through all its members.
///
/// After each action, the cluster must settle, `kubectl get kvc` must agree with the members, and
/// the clients must have made progress. The duration of each action is printed at the end.
final class ClusterFixture implements AutoCloseable {

  private static final int CLIENTS = Effort.choose(5, 16);
  private static final int WRITES_BETWEEN_ACTS = Effort.choose(5, 100);

  /// Clients that ask all the time would leave no processor to members that start.
  private static final Duration BETWEEN_OPERATIONS = Duration.ofMillis(Effort.choose(300, 100));

  private static final long CALL_SECONDS = 5;

  /// How long an act may take on a machine that does much else.
  static final Duration SETTLES = Duration.ofMinutes(4);

  /// What an act does.
  interface Act {
    void run() throws Exception;
  }

  private final Kubernetes kubernetes;
  private final String name;
  private final AtomicReference<List<String>> endpoints;
  private final ScheduledExecutorService clock = Executors.newSingleThreadScheduledExecutor();
  private final StatusRows rows;
  private final Workload workload;
  private final List<String> timeline = new ArrayList<>();

  /// Applies the manifest, waits until its members serve, and starts the clients.
  ClusterFixture(Kubernetes kubernetes, String name, int replicas, String manifest) {
    this.kubernetes = kubernetes;
    this.name = name;
    long start = System.nanoTime();
    kubernetes.apply(manifest);
    kubernetes.kubectl(
        "wait",
        "kvc/" + name,
        "--for=condition=Available",
        "--timeout=" + SETTLES.toSeconds() + "s");
    kubernetes.awaitSettled(name, replicas, SETTLES);
    tell("form " + replicas, start);
    this.rows = StatusRows.watch(kubernetes, name);
    Kubernetes.await(
        "all Pods are ready", SETTLES, () -> kubernetes.endpoints(name).size() == replicas);
    this.endpoints = new AtomicReference<>(kubernetes.endpoints(name));
    var _ = clock.scheduleWithFixedDelay(this::followEndpoints, 2, 2, TimeUnit.SECONDS);
    this.workload = Workload.start(CLIENTS, "work/", BETWEEN_OPERATIONS, endpoints::get);
  }

  private void followEndpoints() {
    try {
      endpoints.set(kubernetes.endpoints(name));
    } catch (UncheckedIOException _) {
      // The next poll may succeed; a task that throws is not run again.
    }
  }

  private void tell(String what, long start) {
    double seconds = (System.nanoTime() - start) / 1e9;
    timeline.add(String.format(Locale.ROOT, "%7.1f s  %s", seconds, what));
  }

  /// Does something to it, which must end with so many members that are all well.
  void act(String what, int replicas, Act act) throws Exception {
    long start = System.nanoTime();
    try {
      act.run();
    } catch (AssertionError e) {
      throw kubernetes.explain(name, e);
    }
    kubernetes.awaitSettled(name, replicas, SETTLES);
    tell(what, start);
    awaitTruth(replicas);
    long wanted = workload.acknowledged() + WRITES_BETWEEN_ACTS;
    Kubernetes.await("clients write on", SETTLES, () -> workload.acknowledged() >= wanted);
  }

  /// The status names the members that the store's own list names, and the leader of their word.
  private void awaitTruth(int replicas) {
    Kubernetes.await(
        "the status says what the members say",
        SETTLES,
        () -> {
          JsonNode status = kubernetes.storeCluster(name).path("status");
          SortedMap<String, String> ready = kubernetes.endpointsByName(name);
          String leader = ready.get(status.path("leader").asText());
          return ready.size() == replicas
              && leader != null
              && listed(leader).equals(kubernetes.members(name))
              && leads(leader);
        });
  }

  private interface Call<T> {
    T on(ManagedChannel channel);
  }

  private static <T> T call(String endpoint, Call<T> call) {
    try (var client = new StoreClient(endpoint)) {
      return call.on(client.channel());
    }
  }

  private static List<String> listed(String endpoint) {
    try {
      return call(
          endpoint,
          channel ->
              ClusterGrpc.newBlockingStub(channel)
                  .withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS)
                  .memberList(MemberListRequest.getDefaultInstance())
                  .getMembersList()
                  .stream()
                  .map(Member::getName)
                  .sorted()
                  .toList());
    } catch (StatusRuntimeException e) {
      return List.of();
    }
  }

  private static boolean leads(String endpoint) {
    try {
      StatusResponse status =
          call(
              endpoint,
              channel ->
                  MaintenanceGrpc.newBlockingStub(channel)
                      .withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS)
                      .status(StatusRequest.getDefaultInstance()));
      return status.getLeader() == status.getHeader().getMemberId();
    } catch (StatusRuntimeException e) {
      return false;
    }
  }

  void scale(int replicas) {
    kubernetes.kubectl("scale", "kvc/" + name, "--replicas=" + replicas);
  }

  /// Scales, and waits until the first member of the change is being added.
  void beginToScale(int replicas) {
    scale(replicas);
    Kubernetes.await(
        name + " adds a member", SETTLES, () -> field("/status/change/type").equals("AddMember"));
  }

  private String field(String pointer) {
    return kubernetes.storeCluster(name).at(pointer).asText();
  }

  /// Begins to hold its status against what a client sees.
  AvailabilityProbe availabilityProbe() {
    return new AvailabilityProbe(endpoints::get, rows);
  }

  /// Waits until the status names a leader. It names none during an election.
  String leader() {
    var leader = new AtomicReference<>("");
    Kubernetes.await(
        name + " has a leader",
        SETTLES,
        () -> {
          leader.set(field("/status/leader"));
          return !leader.get().isEmpty();
        });
    return leader.get();
  }

  /// A member that does not lead.
  String follower() {
    String leader = leader();
    return members().stream().filter(each -> !each.equals(leader)).findFirst().orElseThrow();
  }

  List<String> members() {
    return kubernetes.members(name);
  }

  private String podField(String pod, String pointer) {
    return kubernetes.pod(pod).at(pointer).asText();
  }

  private String nodeOf(String pod) {
    return podField(pod, "/spec/nodeName");
  }

  /// Deletes a Pod, and waits for the next one of its name.
  void deletePod(String pod) {
    String uid = podField(pod, "/metadata/uid");
    kubernetes.kubectl("delete", "pod", pod);
    Kubernetes.await(
        pod + " is recreated",
        SETTLES,
        () -> !List.of("", uid).contains(podField(pod, "/metadata/uid")));
  }

  /// Ends the process of a Pod's container by SIGKILL, and waits for its restart.
  void killProcess(String pod) {
    String restarts = "/status/containerStatuses/0/restartCount";
    String before = podField(pod, restarts);
    kubernetes.signal(kubernetes.container(pod), "KILL");
    Kubernetes.await(pod + " is restarted", SETTLES, () -> !podField(pod, restarts).equals(before));
  }

  /// Deletes a Pod with its volume claim; another member must take its place, under a new name.
  void deletePodAndVolume(String pod) {
    String claim = kubernetes.pod(pod).findValue("claimName").asText();
    // The operator may be done before kubectl is.
    List<String> before = members();
    long told = rows.stream().count();
    kubernetes.kubectl("delete", "pod/" + pod, "pvc/" + claim);
    Kubernetes.await(
        pod + " is replaced",
        SETTLES,
        () -> {
          List<String> now = members();
          return !now.contains(pod) && !before.containsAll(now);
        });
    awaitLossIsTold(told);
  }

  /// From now on a member that may come back is waited for a moment only, and losses may follow
  /// each other at once.
  void replaceSoon() {
    kubernetes.patch(
        name,
        "{\"failurePolicy\":{\"replaceAfter\":\"1s\",\"minTimeBetweenReplacements\":\"1s\"}}");
  }

  /// Deletes as many nodes as leave a quorum, as a cloud does with machines that are gone.
  void deleteNodesOfAMinority() {
    Map<String, List<String>> byNode =
        members().stream().collect(Collectors.groupingBy(this::nodeOf));
    byNode.remove(kubernetes.nodeOfOperator());
    var lost = new ArrayList<String>();
    var nodes = new ArrayList<String>();
    byNode.forEach((node, there) -> {
      if (2 * (lost.size() + there.size()) < members().size()) {
        lost.addAll(there);
        nodes.add(node);
      }
    });
    long told = rows.stream().count();
    nodes.forEach(kubernetes::powerOff);
    nodes.forEach(node -> kubernetes.kubectl("delete", "node", node));
    awaitLossIsTold(told);
    // A member whose volume can follow it moves; another is replaced.
    Kubernetes.await(
        lost + " have left their nodes",
        SETTLES,
        () -> members().stream().map(this::nodeOf).noneMatch(nodes::contains));
  }

  private void awaitLossIsTold(long rowsBefore) {
    Kubernetes.await(
        "the loss shows in kubectl get kvc -w",
        SETTLES,
        () -> rows.stream().skip(rowsBefore).anyMatch(StatusRows.Row::tellsOfALoss));
  }

  /// Ends the clients and checks all they saw; what they were told is what every member has.
  void checkHistory() throws Exception {
    workload.stop();
    List<String> last = kubernetes.endpoints(name);
    assertThat(workload.violations(last)).as(workload.summary()).isEmpty();
    assertThat(rows.lies()).as("rows of kubectl get kvc -w that cannot be true").isEmpty();
    System.out.println(name + ": " + workload.summary());
    timeline.forEach(System.out::println);
  }

  @Override
  public void close() {
    clock.shutdownNow();
    rows.close();
    try {
      workload.stop();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
