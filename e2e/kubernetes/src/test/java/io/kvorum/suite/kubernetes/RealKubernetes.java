package io.kvorum.suite.kubernetes;

import com.fasterxml.jackson.databind.JsonNode;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.fabric8.kubernetes.client.LocalPortForward;
import io.kvorum.suite.charts.KubernetesTools;
import io.kvorum.testkit.Program;
import io.kvorum.testkit.ProjectRoot;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;

/// The Kubernetes of the user's kubeconfig.
///
/// Tests need no route to Pods: they reach members through the API server. They access processes
/// and volumes through a privileged Pod on each node. Closing deletes the tests' namespaces and
/// powers every node on; the operator stays installed.
final class RealKubernetes extends Kubernetes {

  private static final String PREFIX = "kvorum-test-";
  private static final String PUBLISHED_IMAGES = "ghcr.io/kvorum";
  static final String IMAGES = System.getProperty("suite.images", PUBLISHED_IMAGES);

  /// Shell commands that take a node's name as their last argument.
  private static final String POWER_OFF = System.getProperty("suite.power-off", "");

  private static final String POWER_ON = System.getProperty("suite.power-on", "");

  private static final String RESTART_API_SERVER =
      System.getProperty("suite.restart-api-server", "");

  private final String namespace = PREFIX + UUID.randomUUID().toString().substring(0, 8);
  private final String faults = namespace + "-faults";
  private final KubernetesClient client;
  private final Map<String, LocalPortForward> forwardsByPod = new ConcurrentHashMap<>();
  private final Set<String> poweredOff = ConcurrentHashMap.newKeySet();

  /// Installs no operator.
  RealKubernetes() {
    rejectIfInUse();
    // Through kubectl's proxy, so that every way to log in works that works for kubectl.
    Config config = Config.empty();
    config.setMasterUrl(api());
    client = new KubernetesClientBuilder().withConfig(config).build();
    startShells();
    kubectl("create", "namespace", namespace);
    // No Pod is admitted before it.
    await(
        "the namespace has its service account",
        COMMAND_BOUND,
        () -> tryKubectl("", "get", "serviceaccount", "default").exitCode() == 0);
  }

  /// Installs the operator of this checkout.
  RealKubernetes withOperator() {
    String manifests = kubectl("kustomize", ProjectRoot.find().resolve("manifests").toString());
    applyAnywhere(manifests.replace(PUBLISHED_IMAGES, IMAGES));
    // An operator from an earlier run has another image of the same name.
    kubectl("rollout", "restart", "-n", OPERATOR_NAMESPACE, "deploy/kvorum-operator");
    kubectl("rollout", "status", "-n", OPERATOR_NAMESPACE, "deploy/kvorum-operator");
    return this;
  }

  private void startShells() {
    applyAnywhere(
        """
        apiVersion: v1
        kind: Namespace
        metadata: {name: %1$s, labels: {pod-security.kubernetes.io/enforce: privileged}}
        ---
        apiVersion: apps/v1
        kind: DaemonSet
        metadata: {name: faults, namespace: %1$s}
        spec:
          selector: {matchLabels: {app: faults}}
          template:
            metadata: {labels: {app: faults}}
            spec:
              hostPID: true
              terminationGracePeriodSeconds: 0
              containers:
                - name: shell
                  image: busybox:1.37
                  command: [sleep, infinity]
                  securityContext: {privileged: true}
        """
            .formatted(faults));
  }

  /// The tests replace the operator and drain nodes.
  private void rejectIfInUse() {
    List<String> others =
        get("/apis/kvorum.io/v1beta1/storeclusters")
            .path("items")
            .valueStream()
            .map(each -> each.at("/metadata/namespace").asText())
            .filter(name -> !name.startsWith(PREFIX))
            .toList();
    if (!others.isEmpty()) {
      closeProxy();
      throw new AssertionError(
          "this Kubernetes has StoreClusters in the namespaces %s. The tests replace the operator and drain nodes: use a Kubernetes that you can throw away"
              .formatted(others));
    }
  }

  private static void applyAnywhere(String manifests) {
    mustSucceed(
        KubernetesTools.kubectl("apply", "--server-side", "--force-conflicts", "-f", "-"),
        manifests);
  }

  @Override
  String namespace() {
    return namespace;
  }

  @Override
  Program.Launch launch(String... arguments) {
    // Of two namespaces kubectl takes the last.
    return KubernetesTools.kubectl("--namespace", namespace).with(arguments);
  }

  @Override
  Program.Launch helm(String... arguments) {
    return KubernetesTools.helm(arguments);
  }

  /// `kubectl port-forward` would end with the first connection that breaks.
  @Override
  String endpoint(JsonNode pod) {
    LocalPortForward forward =
        forwardsByPod.computeIfAbsent(
            pod.at("/metadata/uid").asText(),
            _ ->
                client
                    .pods()
                    .inNamespace(namespace)
                    .withName(pod.at("/metadata/name").asText())
                    .portForward(CLIENT_PORT, InetAddress.getLoopbackAddress(), 0));
    return forward.getLocalAddress().getHostAddress() + ":" + forward.getLocalPort();
  }

  @Override
  void signal(Container container, String signal) {
    inspect(container, "kill -%s $p || :".formatted(signal));
  }

  @Override
  void removeData(String member, Container container) {
    inspect(container, "rm -rf /proc/$p/root/var/lib/kvorum/data");
  }

  /// Runs the command for each process of the container. Runtimes name a container's control group
  /// after its ID.
  @Override
  String inspect(Container container, String command) {
    if (container.id().isEmpty()) {
      return "";
    }
    await(
        "a shell runs on " + container.node(),
        ClusterFixture.SETTLES,
        () -> !shellOn(container.node()).isEmpty());
    String script =
        "for f in $(grep -sl \"$1\" /proc/[0-9]*/cgroup); do p=${f#/proc/}; p=${p%%/*}; %s; done"
            .formatted(command);
    return kubectl(
        "exec",
        "-n",
        faults,
        shellOn(container.node()),
        "--",
        "sh",
        "-c",
        script,
        "sh",
        container.id());
  }

  private String shellOn(String node) {
    return get("/api/v1/namespaces/%s/pods?fieldSelector=spec.nodeName%%3D%s"
            .formatted(faults, node))
        .path("items")
        .valueStream()
        .filter(Kubernetes::serves)
        .map(pod -> pod.at("/metadata/name").asText())
        .findFirst()
        .orElse("");
  }

  @Override
  boolean canRestartApiServer() {
    return !RESTART_API_SERVER.isEmpty();
  }

  @Override
  void restartApiServer() {
    mustSucceed(Program.command("sh", "-c", RESTART_API_SERVER));
  }

  @Override
  boolean canPowerOff() {
    return !POWER_OFF.isEmpty();
  }

  @Override
  void powerOff(String node) {
    poweredOff.add(node);
    mustSucceed(Program.command("sh", "-c", POWER_OFF + " \"$0\"", node));
  }

  /// Returns when the node's kubelet answers again.
  @Override
  void powerOn(String node) {
    mustSucceed(Program.command("sh", "-c", POWER_ON + " \"$0\"", node));
    poweredOff.remove(node);
    String health = "/api/v1/nodes/%s/proxy/healthz".formatted(node);
    await(
        node + " is back",
        ClusterFixture.SETTLES,
        () -> tryKubectl("", "get", "--raw", health).exitCode() == 0);
  }

  @Override
  public void close() {
    List.copyOf(poweredOff).forEach(this::powerOn);
    client.close();
    kubectl("delete", "namespace", namespace, faults, "--wait=false");
    await(
        "the namespace of the tests is gone",
        ClusterFixture.SETTLES,
        () -> get("/api/v1/namespaces/" + namespace).isMissingNode());
    closeProxy();
  }
}
