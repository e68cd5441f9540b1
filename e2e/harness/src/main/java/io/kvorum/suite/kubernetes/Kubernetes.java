package io.kvorum.suite.kubernetes;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.kvorum.suite.charts.KubernetesTools;
import io.kvorum.testkit.Await;
import io.kvorum.testkit.Http;
import io.kvorum.testkit.Program;
import io.kvorum.testkit.ProjectRoot;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.HttpURLConnection;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.Yaml;

/// A Kubernetes with the operator installed. Tests use it through kubectl, in one namespace.
///
/// It is the local Kubernetes or, with `./kvorum test --kubernetes`, the one in the user's
/// kubeconfig. They differ only in how a test reaches a member and injects a fault.
abstract class Kubernetes implements AutoCloseable {

  /// A command of the plugin may wait for a whole operation, such as a recovery. This also exceeds
  /// the `--timeout` of every `kubectl wait`, which says what has not happened.
  static final Duration COMMAND_BOUND = BackupFixture.BOUND;

  static final String OPERATOR_NAMESPACE = "kvorum-system";
  static final int CLIENT_PORT = 2379;

  /// A question passes through three processes, and members that start need the processor more.
  private static final Duration BETWEEN_QUESTIONS = Duration.ofMillis(150);

  private static final String PROXY_SERVES = "Starting to serve on ";
  private static final ObjectMapper JSON = new ObjectMapper();

  private @Nullable Program proxy;

  /// One run of a Pod's first container.
  record Container(String node, String id) {

    static Container of(JsonNode pod) {
      String url = pod.at("/status/containerStatuses/0/containerID").asText();
      return new Container(
          pod.at("/spec/nodeName").asText(), url.substring(url.lastIndexOf('/') + 1));
    }
  }

  /// The namespace of the tests' clusters.
  abstract String namespace();

  /// kubectl for this Kubernetes and namespace, to be started.
  abstract Program.Launch launch(String... arguments);

  /// helm for this Kubernetes, to be started.
  abstract Program.Launch helm(String... arguments);

  /// The `host:port` at which this machine reaches the Pod's client port. It is the same for the
  /// life of the Pod.
  abstract String endpoint(JsonNode pod);

  /// Sends a signal such as `KILL` to the container's process, if that still runs.
  abstract void signal(Container container, String signal);

  /// Deletes the data directory of the member that runs in the container.
  abstract void removeData(String member, Container container);

  /// Runs a shell command with the container's process ID in `$p`; returns what it printed.
  abstract String inspect(Container container, String command);

  /// Whether tests may call [#restartApiServer].
  abstract boolean canRestartApiServer();

  /// Ends the API server and starts it again. It may not be ready yet when this returns.
  abstract void restartApiServer();

  /// Whether tests may call [#powerOff].
  abstract boolean canPowerOff();

  /// Ends everything on a node at once. Its disks stay.
  abstract void powerOff(String node);

  abstract void powerOn(String node);

  /// Leaves the test out where members of upstream etcd cannot run.
  void needsUpstreamEtcd() {}

  @Override
  public abstract void close();

  /// The present run of a Pod's first container.
  Container container(String pod) {
    return Container.of(pod(pod));
  }

  /// Ends the operator's process by SIGKILL; its Pod starts another.
  void killOperator() {
    signal(Container.of(podOfOperator()), "KILL");
  }

  /// Removes all data of a member whose volume stays, and ends its process.
  void wipe(String member) {
    Container container = container(member);
    signal(container, "STOP");
    removeData(member, container);
    signal(container, "KILL");
  }

  /// Applies a StoreCluster with these fields in its spec. Unless they choose TLS for clients, it
  /// is open to the tests' plaintext clients, as an import is by default. A test of the defaults
  /// calls [#apply(String, String, String)].
  void applyCluster(String name, String spec) {
    ObjectNode fields = JSON.valueToTree(new Yaml().load("{" + spec + "}"));
    if (fields.at("/bootstrap/importFrom").isMissingNode()) {
      fields.withObject("/tls/client").putIfAbsent("source", TextNode.valueOf("None"));
    }
    String json = fields.toString();
    apply("StoreCluster", name, json.substring(1, json.length() - 1));
  }

  /// Applies an object of one of Kvorum's kinds.
  void apply(String kind, String name, String spec) {
    apply(
        """
        apiVersion: kvorum.io/v1beta1
        kind: %s
        metadata: {name: %s}
        spec: {%s}
        """
            .formatted(kind, name, spec));
  }

  /// Merges JSON into a cluster's spec.
  void patch(String cluster, String spec) {
    kubectl("patch", "kvc", cluster, "--type=merge", "-p", "{\"spec\":%s}".formatted(spec));
  }

  /// Runs kubectl, which must succeed; returns what it printed.
  String kubectl(String... arguments) {
    return mustSucceed(launch(arguments));
  }

  /// Runs a program; returns what it printed.
  static String mustSucceed(Program.Launch program) {
    return mustSucceed(program, "");
  }

  /// Runs a program with an input; returns what it printed.
  static String mustSucceed(Program.Launch program, String input) {
    Program.Result result = program.run(input.getBytes(StandardCharsets.UTF_8), COMMAND_BOUND);
    if (result.exitCode() != 0) {
      throw new AssertionError(
          String.join(" ", program.words()) + ":\n" + result.output() + result.errors());
    }
    return result.output();
  }

  /// Runs kubectl with an input; success is the caller's question.
  Program.Result tryKubectl(String input, String... arguments) {
    return launch(arguments).run(input.getBytes(StandardCharsets.UTF_8), COMMAND_BOUND);
  }

  /// Starts a kubectl that goes on.
  Program start(String... arguments) {
    return launch(arguments).start();
  }

  /// `kubectl kvorum`, to be started. kubectl takes its flags only after the name of a plugin.
  Program.Launch plugin(String... arguments) {
    return KubernetesTools.kubectl("kvorum")
        .with(arguments)
        .with(launch().words().stream().skip(1).toArray(String[]::new))
        .environment("PATH", ProjectRoot.find().resolve("packaging/kubectl") + ":" + Program.path())
        .environment("KVORUM_BUILD", "skip");
  }

  /// `kubectl apply` of a manifest.
  void apply(String manifest) {
    mustSucceed(launch("apply", "-f", "-"), manifest);
  }

  /// The node that the operator's Pod is on.
  String nodeOfOperator() {
    return Container.of(podOfOperator()).node();
  }

  JsonNode podOfOperator() {
    return get("/api/v1/namespaces/" + OPERATOR_NAMESPACE + "/pods")
        .path("items")
        .valueStream()
        .filter(pod -> !pod.path("metadata").has("deletionTimestamp"))
        .findFirst()
        .orElse(MissingNode.getInstance());
  }

  /// The StoreCluster of this name, as the API has it.
  JsonNode storeCluster(String name) {
    return get(clusters() + "/" + name);
  }

  /// What the API has below Kvorum's group in this namespace, such as `storebackups/first`.
  JsonNode custom(String path) {
    return get("/apis/kvorum.io/v1beta1/namespaces/%s/%s".formatted(namespace(), path));
  }

  /// The Pod of this name; a missing node when there is none.
  JsonNode pod(String name) {
    return get(pods() + "/" + name);
  }

  private String pods() {
    return "/api/v1/namespaces/%s/pods".formatted(namespace());
  }

  private String clusters() {
    return "/apis/kvorum.io/v1beta1/namespaces/%s/storeclusters".formatted(namespace());
  }

  /// What the API has at a path; a missing node when there is nothing.
  JsonNode get(String path) {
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

  /// Where the API answers without a login. One `kubectl proxy` serves all questions: a kubectl for
  /// each question of a test that waits would keep the machine busy.
  synchronized String api() {
    if (proxy == null) {
      proxy = start("proxy", "--port=0");
      proxy.awaitLine(PROXY_SERVES, COMMAND_BOUND);
    }
    String output = proxy.output();
    return "http://"
        + output.substring(output.indexOf(PROXY_SERVES) + PROXY_SERVES.length()).strip();
  }

  /// The process ID of that proxy; 0 while none runs.
  synchronized long proxyProcess() {
    return proxy == null ? 0 : proxy.pid();
  }

  synchronized void closeProxy() {
    if (proxy != null) {
      proxy.close();
      proxy = null;
    }
  }

  /// `host:port` of each ready member.
  List<String> endpoints(String cluster) {
    return List.copyOf(endpointsByName(cluster).values());
  }

  /// As [#endpoints], with the members' names.
  SortedMap<String, String> endpointsByName(String cluster) {
    var found = new TreeMap<String, String>();
    for (JsonNode pod : podsOf(cluster)) {
      if (serves(pod)) {
        found.put(pod.at("/metadata/name").asText(), endpoint(pod));
      }
    }
    return found;
  }

  /// The Pods with a cluster's label, by name.
  List<JsonNode> podsOf(String cluster) {
    return get(pods() + "?labelSelector=kvorum.io/cluster%3D" + cluster)
        .path("items")
        .valueStream()
        .toList();
  }

  /// Whether a Pod is ready and is not being deleted.
  static boolean serves(JsonNode pod) {
    return condition(pod, "Ready").path("status").asText().equals("True")
        && !pod.path("metadata").has("deletionTimestamp");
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
    awaitCondition(name, type, "True", words);
  }

  /// Waits until the cluster waits out a problem with these words, which stalls it if it lasts.
  void awaitObstacle(String name, String words) {
    awaitCondition(name, "Reconciling", words);
    awaitCondition(name, "Waiting", "");
  }

  /// Waits until the cluster is not ready because of these words, whether or not that stalls it.
  void awaitCause(String name, String words) {
    awaitCondition(name, "Ready", "False", words);
  }

  private void awaitCondition(String name, String type, String status, String words) {
    try {
      await(
          "%s has %s=%s: %s".formatted(name, type, status, words),
          ClusterFixture.SETTLES,
          () -> {
            JsonNode cluster = storeCluster(name);
            JsonNode found = condition(cluster, type);
            return found.path("status").asText().equals(status)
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
  List<JsonNode> statesDuring(List<String> names, Runnable work) throws IOException {
    String since = get(clusters()).at("/metadata/resourceVersion").asText();
    try (Program watch =
        start("get", "--raw", clusters() + "?watch=true&resourceVersion=" + since)) {
      work.run();
      String mark = "after-" + since;
      kubectl("annotate", "kvc", names.getFirst(), "--overwrite", "seen=" + mark);
      watch.awaitLine(mark, COMMAND_BOUND);
      var states = new ArrayList<JsonNode>();
      for (String line : watch.output().lines().takeWhile(each -> !each.contains(mark)).toList()) {
        states.add(JSON.readTree(line).path("object"));
      }
      states.removeIf(state -> !names.contains(state.at("/metadata/name").asText()));
      return states;
    }
  }

  /// Waits until the cluster [has settled][#isSettled].
  void awaitSettled(String cluster, int replicas, Duration bound) {
    try {
      await(cluster + " settles at " + replicas, bound, () -> isSettled(cluster, replicas));
    } catch (AssertionError e) {
      throw explain(cluster, e);
    }
  }

  /// Whether the cluster has this many voting members, all ready, nothing under way, and its status
  /// speaks of the present spec.
  boolean isSettled(String cluster, int replicas) {
    JsonNode kvc = storeCluster(cluster);
    JsonNode status = kvc.path("status");
    return status.path("observedGeneration").asLong()
            == kvc.path("metadata").path("generation").asLong()
        && status.path("votingReplicas").asInt() == replicas
        && status.path("readyReplicas").asInt() == replicas
        && status.path("members").size() == replicas
        && status.path("health").asText().equals("Healthy");
  }

  /// Waits until the cluster has settled and all its Pods are ready. Returns their endpoints.
  List<String> awaitEndpoints(String cluster, int replicas) {
    awaitSettled(cluster, replicas, ClusterFixture.SETTLES);
    await(
        "the Pods of " + cluster + " are ready",
        ClusterFixture.SETTLES,
        () -> endpoints(cluster).size() == replicas);
    return endpoints(cluster);
  }

  /// The `host:port` of a cluster's Service for clients. A real Kubernetes may not route it to
  /// tests.
  String service(String cluster) {
    String path = "/api/v1/namespaces/%s/services/%s-client".formatted(namespace(), cluster);
    return get(path).at("/spec/clusterIP").asText() + ":" + CLIENT_PORT;
  }

  /// The failure with what a person would look at, who finds this Kubernetes gone.
  AssertionError explain(String cluster, AssertionError failure) {
    return new AssertionError(
        failure.getMessage()
            + "\n"
            + tryKubectl("", "get", "pods", "-n", OPERATOR_NAMESPACE).output()
            + tryKubectl(
                    "",
                    "logs",
                    "-n",
                    OPERATOR_NAMESPACE,
                    "deploy/kvorum-operator",
                    "--previous",
                    "--tail=5")
                .output()
            + kubectl("get", "kvc", cluster, "-o", "yaml")
            + tryKubectl(
                    "", "logs", "-n", OPERATOR_NAMESPACE, "deploy/kvorum-operator", "--tail=25")
                .output()
            + kubectl("get", "kvc,kvm,pods,pvc", "-o", "wide"),
        failure);
  }
}
