package io.kvorum.suite.kubernetes;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.kvorum.testkit.Await;
import io.kvorum.testkit.Http;
import io.kvorum.testkit.Program;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.HttpURLConnection;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The embedded Kubernetes of this project as a user starts it, with the operator in it, in a
/// folder of its own; and kubectl against it. Closing removes it with everything it started.
final class LocalKubernetes implements AutoCloseable {

  private static final Duration START_BOUND = Duration.ofMinutes(4);
  private static final Duration COMMAND_BOUND = Duration.ofMinutes(1);

  /// A question passes through three processes, which members that start need the processor more.
  private static final Duration BETWEEN_QUESTIONS = Duration.ofMillis(150);

  private static final String OPERATOR_NAMESPACE = "kvorum-system";
  private static final String CLIENT_PORT = ":2379";
  private static final String PODS_OF_CLUSTER =
      "/api/v1/namespaces/default/pods?labelSelector=kvorum.io/cluster%3D";
  private static final String CLUSTERS =
      "/apis/kvorum.io/v1alpha1/namespaces/default/storeclusters";
  private static final String PROXY_SERVES = "Starting to serve on ";
  private static final ObjectMapper JSON = new ObjectMapper();

  private final Path stateFolder;
  private @Nullable Program proxy;
  private String proxied = "";

  /// Starts it and waits until its sample cluster, if wanted, is available.
  LocalKubernetes(Path stateFolder, boolean sample) {
    Program.needs("kubectl");
    this.stateFolder = stateFolder;
    up(sample);
  }

  /// `up --detach`, which must succeed.
  void up(boolean sample) {
    Program.Result result =
        (sample ? up("--detach") : up("--detach", "--no-sample")).run(START_BOUND);
    if (result.exitCode() != 0) {
      throw new AssertionError("up failed:\n" + result.output() + result.errors());
    }
  }

  /// `up` on this folder, to be started.
  Program.Launch up(String... flags) {
    return Program.kvorum("up", "--port", "0", "--state-dir", stateFolder.toString()).with(flags);
  }

  /// `down` on this folder.
  Program.Result down(String... flags) {
    return Program.kvorum("down", "--state-dir", stateFolder.toString())
        .with(flags)
        .run(COMMAND_BOUND);
  }

  /// `localkube fault` on this folder, which must succeed.
  void fault(String kind, String object) {
    Program.Result result =
        Program.kvorum("localkube", "fault", "--state-dir", stateFolder.toString(), kind, object)
            .run(COMMAND_BOUND);
    if (result.exitCode() != 0) {
      throw new AssertionError(kind + " " + object + ":\n" + result.output() + result.errors());
    }
  }

  /// Applies a StoreCluster with these fields in its spec.
  void applyCluster(String name, String spec) {
    apply(
        """
        apiVersion: kvorum.io/v1alpha1
        kind: StoreCluster
        metadata: {name: %s}
        spec: {%s}
        """
            .formatted(name, spec));
  }

  /// Merges JSON into a cluster's spec.
  void patch(String cluster, String spec) {
    kubectl("patch", "kvc", cluster, "--type=merge", "-p", "{\"spec\":%s}".formatted(spec));
  }

  /// The process of a Pod's first container.
  String process(String pod) {
    String container = pod(pod).at("/status/containerStatuses/0/containerID").asText();
    return container.substring(container.lastIndexOf('/') + 1);
  }

  /// The process that runs it.
  long pid() {
    try {
      return Long.parseLong(Files.readString(stateFolder.resolve("pid")).strip());
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read the pid of " + stateFolder, e);
    }
  }

  /// The living processes that have this folder in their command line or environment, beside the
  /// proxy of this test.
  List<Long> processes() {
    long ours = proxy == null ? 0 : proxy.pid();
    try (Stream<ProcessHandle> all = ProcessHandle.allProcesses()) {
      return all.map(ProcessHandle::pid)
          .filter(pid -> pid != ours && usesFolder(pid))
          .sorted()
          .toList();
    }
  }

  private boolean usesFolder(long pid) {
    String folder = stateFolder.toString();
    try {
      Path process = Path.of("/proc", Long.toString(pid));
      return Files.readString(process.resolve("cmdline"), StandardCharsets.ISO_8859_1)
              .contains(folder)
          || Files.readString(process.resolve("environ"), StandardCharsets.ISO_8859_1)
              .contains(folder);
    } catch (IOException e) {
      return false;
    }
  }

  /// Runs kubectl, which must succeed; returns what it printed.
  String kubectl(String... arguments) {
    Program.Result result = tryKubectl("", arguments);
    if (result.exitCode() != 0) {
      throw new AssertionError(
          "kubectl " + String.join(" ", arguments) + ":\n" + result.output() + result.errors());
    }
    return result.output();
  }

  /// Runs kubectl with an input; success is the caller's question.
  Program.Result tryKubectl(String input, String... arguments) {
    return launch(arguments).run(input.getBytes(StandardCharsets.UTF_8), COMMAND_BOUND);
  }

  private Program.Launch launch(String... arguments) {
    return Program.command("kubectl", "--kubeconfig", stateFolder.resolve("kubeconfig").toString())
        .with(arguments);
  }

  /// Starts a kubectl that goes on.
  Program start(String... arguments) {
    return launch(arguments).start();
  }

  /// `kubectl apply` of a manifest.
  void apply(String manifest) {
    Program.Result result = tryKubectl(manifest, "apply", "-f", "-");
    if (result.exitCode() != 0) {
      throw new AssertionError("kubectl apply:\n" + manifest + result.output() + result.errors());
    }
  }

  /// Ends the operator's process by SIGKILL; its Pod starts another.
  void killOperator() {
    String container =
        kubectl(
            "get",
            "pods",
            "-n",
            OPERATOR_NAMESPACE,
            "-o",
            "jsonpath={.items[0].status.containerStatuses[0].containerID}");
    String pid = container.substring(container.lastIndexOf('/') + 1);
    Program.command("kill", "-9", pid).run(COMMAND_BOUND);
  }

  /// Removes all data of a member whose volume stays, and ends its process.
  void wipe(String member) {
    String pid = process(member);
    String volume = kubectl("get", "pvc", member, "-o", "jsonpath={.spec.volumeName}");
    Program.command("kill", "-STOP", pid).run(COMMAND_BOUND);
    Program.command("rm", "-r", stateFolder.resolve("volumes").resolve(volume) + "/data")
        .run(COMMAND_BOUND);
    Program.command("kill", "-9", pid).run(COMMAND_BOUND);
  }

  /// The node that the operator's Pod is on.
  String nodeOfOperator() {
    return kubectl(
        "get", "pods", "-n", OPERATOR_NAMESPACE, "-o", "jsonpath={.items[0].spec.nodeName}");
  }

  /// The StoreCluster of this name, as the API has it.
  JsonNode storeCluster(String name) {
    return get(CLUSTERS + "/" + name);
  }

  /// The Pod of this name; a missing node when there is none.
  JsonNode pod(String name) {
    return get("/api/v1/namespaces/default/pods/" + name);
  }

  private JsonNode get(String path) {
    try {
      Http.Answer answer = Http.get(api() + path);
      if (answer.status() == HttpURLConnection.HTTP_NOT_FOUND) {
        return MissingNode.getInstance();
      }
      if (answer.status() != HttpURLConnection.HTTP_OK) {
        throw new IOException(answer.status() + ": " + answer.body());
      }
      return JSON.readTree(answer.body());
    } catch (IOException e) {
      throw new UncheckedIOException("GET " + path, e);
    }
  }

  /// Where the API answers without a login. One `kubectl proxy` for each start of it: a kubectl for
  /// each question of a test that waits would keep the machine busy.
  private synchronized String api() throws IOException {
    String kubeconfig = Files.readString(stateFolder.resolve("kubeconfig"));
    if (proxy == null || !kubeconfig.equals(proxied)) {
      closeProxy();
      proxy = start("proxy", "--port=0");
      proxied = kubeconfig;
      proxy.awaitLine(PROXY_SERVES, COMMAND_BOUND);
    }
    String output = proxy.output();
    return "http://"
        + output.substring(output.indexOf(PROXY_SERVES) + PROXY_SERVES.length()).strip();
  }

  private synchronized void closeProxy() {
    if (proxy != null) {
      proxy.close();
    }
  }

  /// `host:2379` of each ready member.
  List<String> endpoints(String cluster) {
    return List.copyOf(endpointsByName(cluster).values());
  }

  /// As [#endpoints], with the members' names.
  SortedMap<String, String> endpointsByName(String cluster) {
    var found = new TreeMap<String, String>();
    for (JsonNode pod : get(PODS_OF_CLUSTER + cluster).path("items")) {
      boolean ready = condition(pod, "Ready").path("status").asText().equals("True");
      if (ready && !pod.path("metadata").has("deletionTimestamp")) {
        found.put(
            pod.path("metadata").path("name").asText(),
            pod.path("status").path("podIP").asText() + CLIENT_PORT);
      }
    }
    return found;
  }

  /// Names of the members that the status lists, in order.
  List<String> members(String cluster) {
    var names = new TreeSet<String>();
    for (JsonNode member : storeCluster(cluster).path("status").path("members")) {
      names.add(member.path("name").asText());
    }
    return List.copyOf(names);
  }

  /// Waits for something that the API or the members tell.
  static void await(String what, Duration bound, Callable<Boolean> condition) {
    Await.until(what, bound, BETWEEN_QUESTIONS, condition);
  }

  /// Waits until the condition is true of the present spec and its message has the words.
  void awaitCondition(String name, String type, String words) {
    try {
      await(
          "%s is %s: %s".formatted(name, type, words),
          TrialCluster.SETTLES,
          () -> {
            JsonNode cluster = storeCluster(name);
            JsonNode found = condition(cluster, type);
            return found.path("status").asText().equals("True")
                && found.path("message").asText().contains(words)
                && found.path("observedGeneration").asLong()
                    == cluster.at("/metadata/generation").asLong();
          });
    } catch (AssertionError e) {
      throw explain(name, e);
    }
  }

  /// An object's condition; a missing node when it has none of the type.
  static JsonNode condition(JsonNode object, String type) {
    return object
        .at("/status/conditions")
        .valueStream()
        .filter(each -> each.path("type").asText().equals(type))
        .findFirst()
        .orElse(MissingNode.getInstance());
  }

  /// Does the work, and tells every state that these clusters were in meanwhile, in their order.
  List<JsonNode> statesDuring(List<String> clusters, Runnable work) throws IOException {
    String since = get(CLUSTERS).at("/metadata/resourceVersion").asText();
    try (Program watch = start("get", "--raw", CLUSTERS + "?watch=true&resourceVersion=" + since)) {
      work.run();
      String mark = "after-" + since;
      kubectl("annotate", "kvc", clusters.getFirst(), "--overwrite", "seen=" + mark);
      watch.awaitLine(mark, COMMAND_BOUND);
      var states = new ArrayList<JsonNode>();
      for (String line : watch.output().lines().takeWhile(each -> !each.contains(mark)).toList()) {
        states.add(JSON.readTree(line).path("object"));
      }
      states.removeIf(state -> !clusters.contains(state.at("/metadata/name").asText()));
      return states;
    }
  }

  /// Waits until the cluster has this many voting members, all ready, nothing under way, and its
  /// status speaks of the present spec.
  void awaitSettled(String cluster, int replicas, Duration bound) {
    try {
      await(
          cluster + " settles at " + replicas,
          bound,
          () -> {
            JsonNode kvc = storeCluster(cluster);
            JsonNode status = kvc.path("status");
            return status.path("observedGeneration").asLong()
                    == kvc.path("metadata").path("generation").asLong()
                && status.path("votingMembers").asInt() == replicas
                && status.path("readyReplicas").asInt() == replicas
                && status.path("members").size() == replicas
                && status.path("phase").asText().equals("Running")
                && !status.hasNonNull("operation");
          });
    } catch (AssertionError e) {
      throw explain(cluster, e);
    }
  }

  /// The failure with what a person would look at, who finds this Kubernetes gone.
  AssertionError explain(String cluster, AssertionError failure) {
    return new AssertionError(
        failure.getMessage()
            + "\n"
            + kubectl("get", "kvc", cluster, "-o", "yaml")
            + tryKubectl(
                    "", "logs", "-n", OPERATOR_NAMESPACE, "deploy/kvorum-operator", "--tail=25")
                .output()
            + kubectl("get", "kvc,kvm,pods,pvc", "-o", "wide"),
        failure);
  }

  @Override
  public void close() {
    closeProxy();
    Program.Result result = down("--purge");
    if (result.exitCode() != 0) {
      throw new AssertionError("down failed:\n" + result.output() + result.errors());
    }
    awaitNothingRuns();
  }

  /// Waits until no process is left of it.
  void awaitNothingRuns() {
    Await.until("no process is left of " + stateFolder, COMMAND_BOUND, () -> processes().isEmpty());
  }
}
