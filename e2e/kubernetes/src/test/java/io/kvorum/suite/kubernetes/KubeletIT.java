package io.kvorum.suite.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.Program;
import io.kvorum.testkit.s3.S3Server;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/// The nodes of the local Kubernetes, with shell scripts as Pods.
@ExtendWith(SharedKubernetes.class)
@Tag("kubernetes")
final class KubeletIT {

  private static final Duration BOUND = Kubernetes.COMMAND_BOUND;
  private static final String STATE = "/status/containerStatuses/0/state";
  private static final String WAIT = "exec tail -f /dev/null";

  private final LocalKubernetes kubernetes;

  KubeletIT(LocalKubernetes kubernetes) {
    this.kubernetes = kubernetes;
  }

  @Test
  void nodes_areTwoInEachOfThreeZones() {
    String zones = "jsonpath={.items[*].metadata.labels.topology\\.kubernetes\\.io/zone}";
    assertThat(kubernetes.kubectl("get", "nodes", "-o", zones))
        .isEqualTo("local-a local-b local-c local-a local-b local-c");
  }

  @Test
  void pod_getsAddressVariablesAndVolumes() {
    kubernetes.kubectl("create", "configmap", "settings", "--from-literal=greeting=hello");
    shell(
        "one",
        "echo $(GREETING) $(NAME) $BYTES \"\\$$(NAME)\" 0.0.0.0; cat /config/greeting",
        """
        resources: {limits: {memory: 256Mi}}, volumeMounts: [{name: config, mountPath: /config}], env: [
          {name: GREETING, valueFrom: {configMapKeyRef: {name: settings, key: greeting}}},
          {name: NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}},
          {name: BYTES, valueFrom: {resourceFieldRef: {resource: requests.memory}}}]\
        """,
        "volumes: [{name: config, configMap: {name: settings}}]");
    await("one", "/status/phase", "Succeeded");
    String address = kubernetes.pod("one").at("/status/podIP").asText();
    assertThat(address).startsWith("127.");
    assertThat(kubernetes.kubectl("logs", "one"))
        .isEqualTo("hello one 268435456 $(NAME) " + address + "\nhello");
  }

  @Test
  void pod_isPointedAtTheLocalS3_unlessItNamesAnother() {
    String script = "printf \"$AWS_ENDPOINT_URL_S3\" > /dev/termination-log";
    shell("local", script, "", "");
    shell("own", script, "env: [{name: AWS_ENDPOINT_URL_S3, value: own}]", "");
    shell("general", script, "env: [{name: AWS_ENDPOINT_URL, value: own}]", "");
    assertThat(message("local")).matches("http://127\\.[\\d.]+:16900");
    assertThat(message("own")).isEqualTo("own");
    assertThat(message("general")).isEmpty();
  }

  @Test
  void logs_areFollowed_andKeptAcrossARestart() {
    pod(
        "talker",
        "containers: [%s]".formatted(container("echo first; echo pid $$$$; " + WAIT, "")));
    await("talker", STATE, "running");
    Kubernetes.Container first = kubernetes.container("talker");
    assertThat(kubernetes.tryKubectl("", "logs", "talker", "--previous").errors())
        .contains("previous terminated container \"main\" in pod \"talker\" not found");
    try (Program follow = kubernetes.start("logs", "talker", "-f")) {
      follow.awaitLine("pid " + first.id(), BOUND);
      assertThat(follow.isAlive()).isTrue();
      kubernetes.signal(first, "KILL");
      assertThat(follow.awaitExit(BOUND)).isZero();
    }
    await("talker", "/status/containerStatuses/0/restartCount", "1");
    assertThat(kubernetes.kubectl("logs", "talker", "--previous", "--tail=1"))
        .isEqualTo("pid " + first.id() + "\n");
  }

  @Test
  void exec_runsAsTheContainerStarted_andEndsWithIt() {
    kubernetes.kubectl("create", "secret", "generic", "login", "--from-literal=word=first");
    deploy(
        "app",
        container(
            WAIT,
            """
            volumeMounts: [{name: login, mountPath: /etc/login}],
            readinessProbe: {exec: {command: [sh, -c, 'test -f "$FILE"']}}, env: [
              {name: FILE, value: /etc/login/word},
              {name: WORD, valueFrom: {secretKeyRef: {name: login, key: word}}}]\
            """),
        "volumes: [{name: login, secret: {secretName: login}}]");
    String script = "cat $FILE /etc/login/word -; echo oops >&2; exit 3";
    String input = "0123456789".repeat(100_000);
    Program.Result result =
        kubernetes.tryKubectl(input, "exec", "-i", "deploy/app", "--", "sh", "-c", script);
    assertThat(result.output()).isEqualTo("firstfirst" + input);
    assertThat(result.errors()).startsWith("oops\n");
    assertThat(result.exitCode()).isEqualTo(3);

    kubernetes.kubectl("patch", "secret", "login", "-p", "{\"stringData\":{\"word\":\"second\"}}");
    try (Program exec =
        kubernetes.start("exec", "deploy/app", "--", "sh", "-c", "echo $WORD; " + WAIT)) {
      exec.awaitLine("first", BOUND);
      kubernetes.kubectl("rollout", "restart", "deploy/app");
      assertThat(exec.awaitExit(BOUND)).isEqualTo(137);
    }
    kubernetes.kubectl("rollout", "status", "deploy/app");
    assertThat(kubernetes.kubectl("exec", "deploy/app", "--", "printenv", "WORD"))
        .isEqualTo("second\n");
  }

  @Test
  void portForward_carriesConnections_andReportsAClosedPort() throws IOException {
    String address = runningPod("forwarded", "");
    try (Program forward = kubernetes.start("port-forward", "forwarded", ":8080")) {
      forward.awaitLine("Forwarding from 127.0.0.1:", BOUND);
      int port = Integer.parseInt(forward.output().split("[: ]", -1)[3]);
      try (ServerSocket server = listen(address, 8080)) {
        assertConnects(port, server);
        assertConnects(port, server);
      }
      try (var _ = new Socket(InetAddress.getLoopbackAddress(), port)) {
        assertThat(forward.awaitExit(BOUND)).isNotZero();
      }
      assertThat(forward.errors()).contains("cannot connect to port 8080 of the Pod");
    }
  }

  @Test
  void service_followsItsPortsAndItsSelector() throws IOException {
    String one = runningPod("blue", "ports: [{name: web, containerPort: 8081}]");
    String other = runningPod("green", "ports: [{name: web, containerPort: 8082}]");
    kubernetes.kubectl("label", "pod", "blue", "color=blue");
    kubernetes.kubectl("label", "pod", "green", "color=green");
    assertRoutes("blue", 7000, "8080", listen(one, 8080));
    assertRoutes("blue", 7000, "web", listen(one, 8081));
    assertRoutes("green", 7000, "web", listen(other, 8082));
    assertRoutes("green", 7001, "8083", listen(other, 8083));
    assertRoutes("blue", 7000, "8084", listen(one, 8084));
  }

  /// Gives the Service these settings, and waits until it leads to the server.
  private void assertRoutes(String color, int port, String targetPort, ServerSocket server)
      throws IOException {
    try (server) {
      apply(
          "Service",
          "colors",
          "selector: {color: %s}, ports: [{port: %d, targetPort: %s}]"
              .formatted(color, port, targetPort));
      String address =
          kubernetes.kubectl("get", "service", "colors", "-o", "jsonpath={.spec.clusterIP}");
      server.setSoTimeout(1_000);
      Kubernetes.await(
          "the Service leads to " + server,
          BOUND,
          () -> {
            try (var _ = new Socket(address, port);
                var _ = server.accept()) {
              return true;
            } catch (IOException _) {
              return false;
            }
          });
    }
  }

  @Test
  void ctlInAMember_backsUpToTheBucket_withAnyKeys_unlessItNamesAnEndpoint(@TempDir Path directory)
      throws IOException {
    deploy(
        "member",
        """
        {name: main, image: kvorum/store, readinessProbe: {httpGet: {path: /health, port: 2379}}, env: [
          {name: ETCD_LISTEN_CLIENT_URLS, value: 'http://0.0.0.0:2379'},
          {name: ETCD_ADVERTISE_CLIENT_URLS, value: 'http://0.0.0.0:2379'},
          {name: ETCD_LISTEN_PEER_URLS, value: 'http://0.0.0.0:2380'},
          {name: AWS_ACCESS_KEY_ID, value: any}, {name: AWS_SECRET_ACCESS_KEY, value: any}]}\
        """,
        "");
    String backup = "exec deploy/member -- ctl backup s3://backups/kubelet --s3-region=eu-west-1";
    kubernetes.kubectl(backup.split(" ", -1));
    assertThat(kubernetes.bucket().resolve("kubelet")).isNotEmptyDirectory();
    try (var other = new S3Server(directory)) {
      other.createBucket("backups");
      String elsewhere = backup + " --s3-endpoint=" + other.endpoint();
      assertThat(kubernetes.tryKubectl("", elsewhere.split(" ", -1)).errors())
          .as("this server checks the keys")
          .contains("InvalidAccessKeyId");
    }
  }

  @Test
  void endedContainer_isRestartedWithPauses() {
    pod("crash", "containers: [%s]".formatted(container("exit 3", "")));
    await("crash", STATE, "CrashLoopBackOff");
    await("crash", "/status/containerStatuses/0/lastState/terminated/exitCode", "3");
    kubernetes.kubectl("delete", "pod", "crash");
  }

  @Test
  void unknownImage_isSaid() {
    pod("odd", "containers: [{name: main, image: 'nginx:1'}]");
    await("odd", STATE, "ImagePullBackOff");
    awaitEvent("no image nginx:1");
    assertThat(kubernetes.tryKubectl("", "logs", "odd").errors()).contains("is waiting to start");
  }

  @Test
  void message_isTheEndOfTheFile_orOfTheLogAfterAFailure() {
    String fallback = "terminationMessagePolicy: FallbackToLogsOnError";
    shell("long", "seq 2000 > /dev/termination-log; echo log; exit 1", fallback, "");
    shell("logged", "seq 100; exit 1", fallback, "");
    shell("fine", "seq 100", fallback, "");
    shell("silent", "seq 100; exit 1", "", "");
    assertThat(message("long")).hasSize(4096).endsWith("\n2000\n");
    assertThat(message("logged")).startsWith("21\n").endsWith("\n100\n");
    assertThat(message("fine") + message("silent")).isEmpty();
  }

  @Test
  void children_dieWithTheContainer() {
    shell("parent", "tail -f /dev/null & echo $! > /dev/termination-log", "", "");
    Path stat = Path.of("/proc", message("parent").strip(), "stat");
    Kubernetes.await(
        "the child is dead",
        BOUND,
        () -> !Files.exists(stat) || Files.readString(stat).contains(") Z "));
  }

  @Test
  void missingSecret_holdsThePod_untilItIsThere() {
    String variable = "env: [{name: KEY, valueFrom: {secretKeyRef: {name: keys, key: b}}}]";
    shell("keyed", "printf $KEY > /dev/termination-log", variable, "");
    await("keyed", STATE, "CreateContainerConfigError");
    kubernetes.kubectl("create", "secret", "generic", "keys", "--from-literal=a=1");
    await("keyed", STATE, "couldn't find key b in Secret kubelet/keys");
    kubernetes.kubectl("patch", "secret", "keys", "-p", "{\"stringData\":{\"b\":\"2\"}}");
    assertThat(message("keyed")).isEqualTo("2");
  }

  @Test
  void claim_pinsItsPods_outlivesThem_andTakesItsDirectoryAlong() {
    claim("data", "local");
    shell("writer", "echo kept > /data/file", mount("data", false), volume("data"));
    await("writer", "/status/phase", "Succeeded");
    String node = kubernetes.container("writer").node();
    kubernetes.kubectl("delete", "pod", "writer");
    shell("reader", "cat /data/file > /dev/termination-log", mount("data", false), volume("data"));
    assertThat(message("reader")).isEqualTo("kept\n");
    assertThat(kubernetes.container("reader").node()).isEqualTo(node);

    String volume =
        "/api/v1/persistentvolumes/"
            + kubernetes.kubectl("get", "pvc", "data", "-o", "jsonpath={.spec.volumeName}");
    Path directory = Path.of(kubernetes.get(volume).at("/spec/hostPath/path").asText());
    assertThat(directory).isNotEmptyDirectory();
    kubernetes.kubectl("delete", "pod/reader", "pvc/data");
    Kubernetes.await("the volume is gone", BOUND, () -> kubernetes.get(volume).isMissingNode());
    assertThat(directory).doesNotExist();
  }

  @Test
  void networkVolume_isAttachedToOneNodeAtATime() {
    kubernetes.apply(
        """
        apiVersion: storage.k8s.io/v1
        kind: StorageClass
        metadata: {name: attached}
        provisioner: kvorum.io/local-path
        """);
    claim("disk", "attached");
    shell("first", WAIT, mount("disk", false), volume("disk") + ", nodeName: node-1");
    await("first", "/status/phase", "Running");
    shell("second", "true", mount("disk", false), volume("disk") + ", nodeName: node-2");
    awaitEvent("Multi-Attach");
    kubernetes.kubectl("delete", "pod", "first");
    await("second", "/status/phase", "Succeeded");
  }

  @Test
  void readOnlyClaim_rejectsWrites_whereMountNamespacesAreAllowed() {
    String flags = "root".equals(System.getProperty("user.name")) ? "-m" : "-rm";
    boolean enforced = Program.command("unshare", flags, "true").run(BOUND).exitCode() == 0;
    claim("kept", "local");
    shell(
        "looker", "touch /kept/file 2> /dev/termination-log", mount("kept", true), volume("kept"));
    assertThat(message("looker").contains("/kept/file")).isEqualTo(enforced);
    await("looker", "/status/phase", enforced ? "Failed" : "Succeeded");
  }

  private void apply(String kind, String name, String spec) {
    kubernetes.apply(
        "apiVersion: v1\nkind: %s\nmetadata: {name: %s}\nspec: {%s}".formatted(kind, name, spec));
  }

  private void pod(String name, String spec) {
    apply("Pod", name, spec);
  }

  /// Creates a Deployment of one Pod, and waits until that is ready.
  private void deploy(String name, String container, String ofPod) {
    kubernetes.apply(
        """
        apiVersion: apps/v1
        kind: Deployment
        metadata: {name: %1$s}
        spec: {selector: {matchLabels: {app: %1$s}},
          template: {metadata: {labels: {app: %1$s}}, spec: {containers: [%2$s], %3$s}}}
        """
            .formatted(name, container, ofPod));
    kubernetes.kubectl("rollout", "status", "deploy/" + name);
  }

  /// Starts a Pod that does nothing, and returns its address, on which the test may listen.
  private String runningPod(String name, String ofContainer) {
    shell(name, WAIT, ofContainer, "");
    await(name, "/status/containerStatuses/0/ready", "true");
    return kubernetes.pod(name).at("/status/podIP").asText();
  }

  private static ServerSocket listen(String address, int port) throws IOException {
    var server = new ServerSocket(port, 0, InetAddress.ofLiteral(address));
    server.setSoTimeout((int) BOUND.toMillis());
    return server;
  }

  /// A connection to the local port reaches the server, and carries data and its end both ways.
  private static void assertConnects(int port, ServerSocket server) throws IOException {
    try (var client = new Socket(InetAddress.getLoopbackAddress(), port)) {
      client.setSoTimeout((int) BOUND.toMillis());
      client.getOutputStream().write(new byte[] {1, 2, 3});
      client.shutdownOutput();
      try (Socket accepted = server.accept()) {
        accepted.setSoTimeout((int) BOUND.toMillis());
        accepted.getInputStream().transferTo(accepted.getOutputStream());
      }
      assertThat(client.getInputStream().readAllBytes()).containsExactly(1, 2, 3);
    }
  }

  /// A Pod that runs a script once.
  private void shell(String name, String script, String ofContainer, String ofPod) {
    pod(
        name,
        "restartPolicy: Never, containers: [%s], %s"
            .formatted(container(script, ofContainer), ofPod));
  }

  private static String container(String script, String more) {
    return "{name: main, image: busybox, args: [-c, '%s'], %s}".formatted(script, more);
  }

  private void claim(String name, String storageClass) {
    apply(
        "PersistentVolumeClaim",
        name,
        "accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}, storageClassName: "
            + storageClass);
  }

  private static String mount(String name, boolean readOnly) {
    return "volumeMounts: [{name: %1$s, mountPath: /%1$s, readOnly: %2$s}]"
        .formatted(name, readOnly);
  }

  private static String volume(String claim) {
    return "volumes: [{name: %1$s, persistentVolumeClaim: {claimName: %1$s}}]".formatted(claim);
  }

  private void await(String pod, String pointer, String text) {
    Kubernetes.await(
        "%s of %s has %s".formatted(pointer, pod, text),
        BOUND,
        () -> kubernetes.pod(pod).at(pointer).toString().contains(text));
  }

  private void awaitEvent(String text) {
    String events = "/api/v1/namespaces/%s/events".formatted(kubernetes.namespace());
    Kubernetes.await(
        "an Event has " + text, BOUND, () -> kubernetes.get(events).toString().contains(text));
  }

  private String message(String pod) {
    await(pod, STATE, "terminated");
    return kubernetes.pod(pod).at(STATE + "/terminated/message").asText();
  }
}
