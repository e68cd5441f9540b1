package io.kvorum.localkube.kubelet;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.localkube.api.DeleteOptions;
import io.kvorum.localkube.api.ObjectRef;
import io.kvorum.localkube.cluster.LocalKube;
import io.kvorum.localkube.json.Json;
import io.kvorum.testkit.Await;
import io.kvorum.testkit.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/// What the Pods of Jobs need from the kubelet and the scheduler, with real processes.
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class JobPodTest {

  private static final Duration BOUND = Duration.ofMinutes(2);

  /// Stands for `./kvorum`. It reports its arguments and its JVM flags to the last argument.
  private static final String LAUNCHER =
      """
      #!/bin/sh
      for last; do :; done
      test -d "${2#file://}" && echo "$* $KVORUM_JAVA_OPTS" > "${last#*=}"
      """;

  private static final String WAIT = "exec tail -f /dev/null";

  private final LocalKube kubernetes;

  JobPodTest(@TempDir Path folder) throws IOException {
    Path launcher = Files.writeString(folder.resolve("kvorum"), LAUNCHER);
    Files.setPosixFilePermissions(launcher, PosixFilePermissions.fromString("rwx------"));
    this.kubernetes = new LocalKube(new LocalKube.Options(folder.resolve("state"), 0, launcher, 3));
  }

  @AfterAll
  void stop() {
    kubernetes.close();
  }

  @Test
  void ctl_seesItsMountsAndTheClustersNames() {
    apply(
        "v1",
        "Pod",
        "ctl",
        """
        'spec': {'restartPolicy': 'Never', 'volumes': [{'name': 'b', 'emptyDir': {}}],
          'containers': [{'name': 'main', 'image': 'ghcr.io/kvorum/store:1', 'command': ['ctl'],
            'args': ['file:///backup', 'a$$b', '--result-file=/dev/termination-log'],
            'volumeMounts': [{'name': 'b', 'mountPath': '/backup', 'subPath': 'x/y'}]}]}
        """);
    assertThat(message("ctl"))
        .startsWith(
            "ctl file:///backup a$b --result-file=/dev/termination-log -Djdk.net.hosts.file=");
  }

  @Test
  void message_isTheEndOfTheFile_orOfTheLogAfterAFailure() {
    String fallback = ", 'terminationMessagePolicy': 'FallbackToLogsOnError'";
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
    Await.until(
        "the child is dead",
        BOUND,
        () -> !Files.exists(stat) || Files.readString(stat).contains(") Z "));
  }

  @Test
  void missingSecret_holdsThePod_untilItIsThere() {
    String variable =
        ", 'env': [{'name': 'KEY', 'valueFrom': {'secretKeyRef': {'name': 'keys', 'key': 'b'}}}]";
    shell("keyed", "printf $KEY > /dev/termination-log", variable, "");
    await("keyed", "/status/containerStatuses/0/state", "CreateContainerConfigError");
    apply("v1", "Secret", "keys", "'stringData': {'a': '1'}");
    await(
        "keyed", "/status/containerStatuses/0/state", "couldn't find key b in Secret default/keys");
    apply("v1", "Secret", "keys", "'stringData': {'b': '2'}");
    assertThat(message("keyed")).isEqualTo("2");
  }

  @Test
  void claims_pinTheirPods_andAreProtectedByFinishedOnes() {
    List.of("left", "right").forEach(name -> claim(name, "local"));
    shell("writer", "echo kept > /left/file; " + WAIT, mounts("left"), volumes("left"));
    shell(
        "reader",
        "until cat /left/file > /dev/termination-log; do sleep 0.1; done",
        mounts("left"),
        volumes("left"));
    assertThat(message("reader")).isEqualTo("kept\n");
    String node = Json.text(pod("writer"), "spec", "nodeName");
    assertThat(Json.text(pod("reader"), "spec", "nodeName")).isEqualTo(node);

    shell("apart", "true", mounts("right"), volumes("right") + notOn(node));
    await("apart", "/status/phase", "Succeeded");
    shell("both", "true", mounts("left"), volumes("left", "right"));
    await("both", "/status/conditions", "Unschedulable");

    delete("persistentvolumeclaims", "right");
    shell("late", "true", "", volumes("right"));
    await("late", "/status/conditions", "is being deleted");
    delete("pods", "apart");
    await("late", "/status/conditions", "not found");
  }

  @Test
  void networkVolume_isAttachedToOneNodeAtATime() {
    apply("storage.k8s.io/v1", "StorageClass", "network", "'provisioner': 'kvorum.io/folders'");
    claim("disk", "network");
    shell("first", WAIT, mounts("disk"), volumes("disk"));
    await("first", "/status/phase", "Running");
    shell(
        "second",
        "true",
        mounts("disk"),
        volumes("disk") + notOn(Json.text(pod("first"), "spec", "nodeName")));
    Await.until(
        "the second Pod is refused",
        BOUND,
        () ->
            kubernetes
                .api()
                .all(kubernetes.api().type("events"), "default")
                .toString()
                .contains("Multi-Attach"));
    delete("pods", "first");
    await("second", "/status/phase", "Succeeded");
  }

  @Test
  void readOnlyClaim_refusesWrites_whereMountNamespacesAreAllowed() {
    String flags = "root".equals(System.getProperty("user.name")) ? "-m" : "-rm";
    boolean enforced = Program.command("unshare", flags, "true").run(BOUND).exitCode() == 0;
    claim("kept", "local");
    shell(
        "looker",
        "touch /kept/file 2> /dev/termination-log",
        ", 'volumeMounts': [{'name': 'kept', 'mountPath': '/kept', 'readOnly': true}]",
        volumes("kept"));
    assertThat(message("looker").contains("/kept/file")).isEqualTo(enforced);
    assertThat(Json.text(pod("looker"), "status", "phase"))
        .isEqualTo(enforced ? "Failed" : "Succeeded");
  }

  @Test
  void ephemeralVolume_isAClaimThatGoesWithItsPod() {
    shell(
        "scratch",
        "touch /space/file",
        mounts("space"),
        """
        , 'volumes': [{'name': 'space', 'ephemeral': {'volumeClaimTemplate': {'spec':
          {'accessModes': ['ReadWriteOnce'], 'resources': {'requests': {'storage': '1Gi'}}}}}}]
        """);
    await("scratch", "/status/phase", "Succeeded");
    ObjectRef claim = ref("persistentvolumeclaims", "scratch-space");
    assertThat(kubernetes.api().find(claim)).isPresent();
    delete("pods", "scratch");
    Await.until(
        "all is gone",
        BOUND,
        () ->
            kubernetes.api().find(claim).isEmpty()
                && kubernetes.api().find(ref("pods", "scratch")).isEmpty());
  }

  private void apply(String version, String kind, String name, String fields) {
    ObjectNode object = (ObjectNode) Json.parse("{" + fields.replace('\'', '"') + "}");
    object.put("apiVersion", version).put("kind", kind).putObject("metadata").put("name", name);
    kubernetes.apply(object, "test");
  }

  private void shell(String name, String script, String ofContainer, String ofPod) {
    apply(
        "v1",
        "Pod",
        name,
        """
        'spec': {'restartPolicy': 'Never',
          'containers': [{'name': 'main', 'image': 'busybox', 'args': ['-c', '%s'] %s}] %s}
        """
            .formatted(script, ofContainer, ofPod));
  }

  private void claim(String name, String storageClass) {
    apply(
        "v1",
        "PersistentVolumeClaim",
        name,
        """
        'spec': {'storageClassName': '%s', 'accessModes': ['ReadWriteOnce'],
          'resources': {'requests': {'storage': '1Gi'}}}
        """
            .formatted(storageClass));
  }

  private static String mounts(String name) {
    return ", 'volumeMounts': [{'name': '%1$s', 'mountPath': '/%1$s'}]".formatted(name);
  }

  private static String volumes(String... claims) {
    return Stream.of(claims)
        .map(claim ->
            "{'name': '%1$s', 'persistentVolumeClaim': {'claimName': '%1$s'}}".formatted(claim))
        .collect(Collectors.joining(",", ", 'volumes': [", "]"));
  }

  private static String notOn(String node) {
    return """
    , 'affinity': {'nodeAffinity': {'requiredDuringSchedulingIgnoredDuringExecution': {'nodeSelectorTerms':
      [{'matchFields': [{'key': 'metadata.name', 'operator': 'NotIn', 'values': ['%s']}]}]}}}
    """
        .formatted(node);
  }

  private ObjectRef ref(String resource, String name) {
    return new ObjectRef(kubernetes.api().type(resource), "default", name, "");
  }

  private ObjectNode pod(String name) {
    return kubernetes.api().get(ref("pods", name));
  }

  private void delete(String resource, String name) {
    kubernetes.api().delete(ref(resource, name), DeleteOptions.of(null, "", "Foreground", false));
  }

  private void await(String pod, String pointer, String text) {
    Await.until(
        "%s of %s has %s".formatted(pointer, pod, text),
        BOUND,
        () -> pod(pod).at(pointer).toString().contains(text));
  }

  private String message(String pod) {
    await(pod, "/status/containerStatuses/0/state", "terminated");
    return pod(pod).at("/status/containerStatuses/0/state/terminated/message").asText();
  }
}
