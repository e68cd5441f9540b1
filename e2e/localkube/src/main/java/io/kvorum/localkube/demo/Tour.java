package io.kvorum.localkube.demo;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.localkube.api.ApiClient;
import io.kvorum.localkube.cluster.LocalKube;
import io.kvorum.localkube.fault.Faults;
import io.kvorum.localkube.json.Json;
import io.kvorum.localkube.up.Installation;
import io.kvorum.localkube.up.StartupProgress;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.io.PrintWriter;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/// The steps of the tour. Each step is verified before the next one starts.
final class Tour {

  private static final int KEYS = 1_000;
  private static final String PREFIX = "demo/";
  private static final int WRITERS = 8;
  private static final int CLIENT_PORT = 2379;
  private static final String CLUSTER =
      "/apis/kvorum.io/v1beta1/namespaces/default/storeclusters/demo";
  private static final String NAMESPACE = "default";
  private static final String SECRET = "demo-client-app";

  /// A step that takes longer than this has failed.
  private static final Duration BOUND = Duration.ofMinutes(4);

  /// A step did not reach its expected result.
  static final class StepFailedException extends Exception {
    StepFailedException(String what) {
      super(what);
    }
  }

  /// What a step does.
  private interface Action {
    void run() throws IOException, InterruptedException, StepFailedException;
  }

  private record Step(String name, Duration took) {}

  private final LocalKube kubernetes;
  private final Installation installation;
  private final StartupProgress progress;
  private final PrintWriter out;
  private final List<Step> steps = new ArrayList<>();
  private final Map<String, String> written = new TreeMap<>();

  Tour(LocalKube kubernetes, Installation installation, PrintWriter out) {
    this.kubernetes = kubernetes;
    this.installation = installation;
    this.progress = new StartupProgress(out);
    this.out = out;
  }

  void run() throws IOException, InterruptedException, StepFailedException {
    step("create a cluster of 3", this::form);
    step("write " + KEYS + " keys", this::write);
    step("scale to 5", () -> scale(5));
    var victim = new String[1];
    step("kill the leader and destroy its volume", () -> victim[0] = destroyLeader());
    step("wait for the replacement", () -> awaitReplacement(victim[0]));
    step("scale to 3", () -> scale(3));
    step("read " + KEYS + " keys back from every member", this::readBack);
  }

  private void step(String name, Action action)
      throws IOException, InterruptedException, StepFailedException {
    out.println("\n" + name);
    out.flush();
    long start = System.nanoTime();
    action.run();
    steps.add(new Step(name, Duration.ofNanos(System.nanoTime() - start)));
  }

  private void form() throws IOException, InterruptedException, StepFailedException {
    installation.operator();
    installation.sampleOnce();
    await("3 members form the cluster", 3, "");
  }

  private void write() throws InterruptedException, StepFailedException {
    for (int i = 0; i < KEYS; i++) {
      written.put(String.format(Locale.ROOT, "%s%04d", PREFIX, i), "value of " + i);
    }
    List<DemoClient> clients = clients();
    var keys = List.copyOf(written.entrySet());
    try (ExecutorService writers = Executors.newFixedThreadPool(WRITERS)) {
      var running = new ArrayList<Future<?>>();
      for (int i = 0; i < keys.size(); i++) {
        Map.Entry<String, String> each = keys.get(i);
        DemoClient client = clients.get(i % clients.size());
        running.add(writers.submit(() -> client.put(each.getKey(), each.getValue())));
      }
      for (Future<?> each : running) {
        each.get();
      }
    } catch (ExecutionException e) {
      throw new StepFailedException("cannot write a key: " + e.getCause());
    } finally {
      clients.forEach(DemoClient::close);
    }
    progress.say("wrote " + KEYS + " keys through " + clients.size() + " members");
  }

  private void scale(int replicas) throws InterruptedException, StepFailedException {
    ObjectNode scale = Json.object();
    Json.with(scale, "spec").put("replicas", replicas);
    kubernetes.api().mergePatch(CLUSTER, scale);
    await("the cluster has " + replicas + " members", replicas, "");
  }

  /// Destroys the leader with all its data; returns its name.
  private String destroyLeader() throws IOException, InterruptedException, StepFailedException {
    String leader = Json.text(cluster(), "status", "leader");
    ObjectNode pod =
        installation.members(cluster()).stream()
            .filter(each -> Json.name(each).equals(leader))
            .findFirst()
            .orElseThrow(
                () -> new StepFailedException("the status names no leader among the members"));
    String claim =
        Json.items(pod, "spec", "volumes").stream()
            .map(each -> Json.text(each, "persistentVolumeClaim", "claimName"))
            .filter(name -> !name.isEmpty())
            .findFirst()
            .orElseThrow(() -> new StepFailedException(leader + " has no volume"));
    try (Faults faults = new Faults(kubernetes.directory())) {
      faults.loseVolume(NAMESPACE, claim);
    }
    progress.say("killed " + leader + ", the leader, and destroyed its volume");
    return leader;
  }

  private void awaitReplacement(String victim) throws InterruptedException, StepFailedException {
    await("a new member replaces " + victim, 5, victim);
  }

  private void readBack() throws StepFailedException {
    List<DemoClient> clients = clients();
    try {
      for (DemoClient client : clients) {
        Map<String, String> found = client.all(PREFIX);
        if (!found.equals(written)) {
          throw new StepFailedException(
              "a member returned " + found.size() + " keys that differ from those written");
        }
      }
    } finally {
      clients.forEach(DemoClient::close);
    }
    progress.say("all " + clients.size() + " members returned all " + KEYS + " keys");
  }

  private void await(String what, int members, String without)
      throws InterruptedException, StepFailedException {
    boolean seen =
        progress.await(
            installation,
            BOUND,
            () ->
                installation.settled(cluster())
                    && names().size() == members
                    && !names().contains(without));
    if (!seen) {
      throw new StepFailedException(
          "timed out after " + BOUND.toSeconds() + " s waiting until " + what);
    }
    progress.say("members: " + String.join(" ", names()));
  }

  private ObjectNode cluster() {
    return kubernetes.api().get(CLUSTER).orElseThrow();
  }

  private List<String> names() {
    return Json.items(cluster(), "status", "members").stream()
        .map(each -> Json.text(each, "name"))
        .sorted()
        .toList();
  }

  private List<DemoClient> clients() throws StepFailedException {
    SslContext tls = tls();
    var clients = new ArrayList<DemoClient>();
    for (JsonNode pod : installation.members(cluster())) {
      clients.add(new DemoClient(Json.text(pod, "status", "podIP"), CLIENT_PORT, tls));
    }
    if (clients.isEmpty()) {
      throw new StepFailedException("the cluster has no members");
    }
    return clients;
  }

  private SslContext tls() throws StepFailedException {
    ObjectNode secret =
        kubernetes
            .api()
            .get(ApiClient.path("secrets", NAMESPACE, SECRET))
            .orElseThrow(() -> new StepFailedException("there is no Secret " + SECRET));
    try {
      return DemoClient.tls(secret);
    } catch (IOException | GeneralSecurityException e) {
      throw new StepFailedException("cannot use the Secret " + SECRET + ": " + e.getMessage());
    }
  }

  /// Prints the duration of each step.
  void printTimeline() {
    out.println("\nTimeline");
    Duration total = Duration.ZERO;
    for (Step step : steps) {
      total = total.plus(step.took());
      out.printf(Locale.ROOT, "%8.1f s  %s%n", step.took().toMillis() / 1e3, step.name());
    }
    out.printf(Locale.ROOT, "%8.1f s  total%n", total.toMillis() / 1e3);
    out.flush();
  }
}
