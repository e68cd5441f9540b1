package io.kvorum.suite.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.kvorum.suite.kubernetes.Kubernetes.Container;
import io.kvorum.suite.soak.Gauge;
import io.kvorum.suite.soak.Journal;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;

/// Measures the operator, the members, the backups and the objects of a soak. A container that has
/// crashed is a finding, and so is a new process of the operator or of a steady member.
final class SoakSampler {

  /// The name of the backups' claim, and of the Pod that reports its use.
  static final String ARCHIVE = "archive";

  private static final String OPERATOR = "operator";

  /// Prints a line `NAME: NUMBER` for each gauge. The operator exports none of them as a metric.
  private static final String MEASURE =
      """
      cat /proc/$p/status; echo Files: $(ls /proc/$p/fd | wc -l)
      data=$(tr '\\0' '\\n' </proc/$p/cmdline | sed -n 's/^--data-dir=//p')
      [ -z "$data" ] || echo Disk: $(du -sk "/proc/$p/root$data" 2>/dev/null)\
      """;

  private record Field(Gauge gauge, String name, double divisor) {
    Optional<Double> read(String output) {
      return Pattern.compile("(?m)^" + name + ":\\s*(\\d+)")
          .matcher(output)
          .results()
          .map(found -> Double.parseDouble(found.group(1)) / divisor)
          .findFirst();
    }
  }

  private static final List<Field> FIELDS =
      List.of(
          new Field(Gauge.MEMORY, "RssAnon", 1024),
          new Field(Gauge.THREADS, "Threads", 1),
          new Field(Gauge.OPEN_FILES, "Files", 1),
          new Field(Gauge.DISK, "Disk", 1024));

  /// The paths of what is counted, with `%s` for the namespace.
  private static final List<String> COLLECTIONS =
      List.of(
          "/api/v1/namespaces/%s/pods",
          "/api/v1/namespaces/%s/persistentvolumeclaims",
          "/api/v1/namespaces/%s/secrets",
          "/api/v1/namespaces/%s/configmaps",
          "/api/v1/namespaces/%s/services",
          "/api/v1/persistentvolumes",
          "/apis/batch/v1/namespaces/%s/jobs",
          "/apis/policy/v1/namespaces/%s/poddisruptionbudgets",
          "/apis/kvorum.io/v1beta1/namespaces/%s/storebackups",
          "/apis/kvorum.io/v1beta1/namespaces/%s/storemembers",
          "/apis/kvorum.io/v1beta1/namespaces/%s/storeoperations",
          "/apis/kvorum.io/v1beta1/namespaces/%s/storestates");

  private final Kubernetes kubernetes;
  private final Journal journal;
  private final SoakCluster production;

  /// The processes that must last, by subject.
  private final Map<String, Container> lasting = new ConcurrentHashMap<>();

  private int lostLeases;

  /// Also creates the claim [#ARCHIVE], on a node of the steady cluster. It fails if something
  /// cannot be measured, because a series that never begins is never judged.
  SoakSampler(Kubernetes kubernetes, Journal journal, SoakCluster production, SoakCluster steady) {
    this.kubernetes = kubernetes;
    this.journal = journal;
    this.production = production;
    lasting.put(OPERATOR, Container.of(kubernetes.podOfOperator()));
    kubernetes.members(steady.name).forEach(name -> lasting.put(name, kubernetes.container(name)));
    BackupFixture.claim(kubernetes, ARCHIVE);
    kubernetes.apply(
        """
        apiVersion: v1
        kind: Pod
        metadata: {name: %1$s}
        spec:
          nodeSelector: {%2$s: %3$s}
          terminationGracePeriodSeconds: 0
          # The Jobs' group. A local volume gets the group of the first Pod that mounts it.
          securityContext: {fsGroup: 65532}
          containers:
            - name: du
              image: busybox:1.37
              command: [sh, -c, 'while :; do du -sk /archive 2>/dev/null; sleep 5; done']
              volumeMounts: [{name: archive, mountPath: /archive}]
          volumes: [{name: archive, persistentVolumeClaim: {claimName: %1$s}}]
        """
            .formatted(ARCHIVE, SoakCluster.POOL, steady.name));
    Kubernetes.await(
        "the use of the claim is reported",
        ClusterFixture.SETTLES,
        () -> !kubernetes.tryKubectl("", "logs", ARCHIVE).output().isEmpty());
    assertThat(
            kubernetes.inspect(
                kubernetes.container(kubernetes.members(steady.name).getFirst()), MEASURE))
        .as("what can be measured of a member")
        .matches(output -> FIELDS.stream().allMatch(field -> field.read(output).isPresent()));
  }

  /// Runs an outage of the API server, which must end with an operator that works. The operator
  /// exits if it cannot renew its Lease for ten seconds. Only that excuses a new process.
  void whileTheLeaseMayBeLost(Runnable outage) {
    Container before = Objects.requireNonNull(lasting.remove(OPERATOR));
    try {
      outage.run();
      JsonNode pod = kubernetes.podOfOperator();
      String lastWords =
          pod.at("/status/containerStatuses/0/lastState/terminated/message").asText();
      if (!Container.of(pod).equals(before) && lastWords.contains("lost the Lease")) {
        lostLeases++;
        journal.progress("  the operator lost its Lease, and was restarted");
        before = Container.of(pod);
      }
    } finally {
      lasting.put(OPERATOR, before);
    }
  }

  int lostLeases() {
    return lostLeases;
  }

  /// Takes one sample of everything. A fault may prevent some; the rule for a flat series fails if
  /// too many are missing.
  void sample() {
    attempt("the processes that last", this::sampleLasting);
    attempt("the members that restart", this::sampleProduction);
    attempt("the backups", this::sampleArchive);
    attempt("the objects", this::countObjects);
    journal.plot();
  }

  private void attempt(String what, Runnable sample) {
    try {
      sample.run();
    } catch (RuntimeException | AssertionError e) {
      journal.progress("no sample of " + what + ": " + e.toString().lines().toList().getLast());
    }
  }

  private void sampleLasting() {
    lasting.forEach((subject, first) -> {
      JsonNode pod =
          subject.equals(OPERATOR) ? kubernetes.podOfOperator() : kubernetes.pod(subject);
      if (!Container.of(pod).equals(first)) {
        journal.finding(subject + " was restarted\n" + pod.path("status").toPrettyString());
      }
      String output = kubernetes.inspect(Container.of(pod), MEASURE);
      for (Field field : FIELDS) {
        field.read(output).ifPresent(value -> journal.sample(field.gauge, subject, value));
      }
    });
  }

  /// These members come and go, so the highest value stands for all.
  private void sampleProduction() {
    var outputs = new ArrayList<String>();
    for (JsonNode pod : production.pods()) {
      JsonNode container = pod.at("/status/containerStatuses/0");
      if (container.path("restartCount").asInt() > 0) {
        journal.finding(
            pod.at("/metadata/name").asText() + " has crashed\n" + container.toPrettyString());
      }
      if (Kubernetes.serves(pod)) {
        outputs.add(kubernetes.inspect(Container.of(pod), MEASURE));
      }
    }
    for (Field field : FIELDS) {
      outputs.stream()
          .flatMap(output -> field.read(output).stream())
          .max(Double::compare)
          .ifPresent(value -> journal.sample(field.gauge, production.name + " (highest)", value));
    }
  }

  private void sampleArchive() {
    String line = kubernetes.kubectl("logs", ARCHIVE, "--tail=1");
    journal.sample(Gauge.DISK, "backups", Double.parseDouble(line.split("\\s", 2)[0]) / 1024);
  }

  private void countObjects() {
    for (String path : COLLECTIONS) {
      journal.sample(Gauge.OBJECTS, path.substring(path.lastIndexOf('/') + 1), count(path));
    }
    journal.sample(Gauge.EVENTS, "events", count("/api/v1/namespaces/%s/events"));
  }

  private int count(String path) {
    JsonNode page = kubernetes.get(path.formatted(kubernetes.namespace()) + "?limit=1");
    return page.path("items").size() + page.at("/metadata/remainingItemCount").asInt();
  }
}
