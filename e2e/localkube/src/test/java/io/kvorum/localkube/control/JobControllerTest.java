package io.kvorum.localkube.control;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.localkube.api.DeleteOptions;
import io.kvorum.localkube.api.Disruptions;
import io.kvorum.localkube.api.ResourceApi;
import io.kvorum.localkube.json.Json;
import io.kvorum.localkube.json.PodJson;
import io.kvorum.localkube.store.ObjectStore;
import io.kvorum.testkit.Effort;
import io.kvorum.testkit.Seeds;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The Job controller on the real API. The test plays the kubelet and owns the clock.
final class JobControllerTest {

  private static final String POLICY =
      """
      'podFailurePolicy': {'rules': [
        {'action': 'Ignore', 'onPodConditions': [{'type': 'DisruptionTarget'}]},
        {'action': 'FailJob', 'onExitCodes': {'operator': 'In', 'values': [1]}}]}
      """;

  private final ObjectStore store;
  private final ControllerClient objects;
  private Instant now = Instant.now().truncatedTo(ChronoUnit.SECONDS);
  private JobController controller;
  private String namespace = "";

  JobControllerTest(@TempDir Path folder) {
    this.store = new ObjectStore(folder.resolve("journal"));
    this.objects = new ControllerClient(new ResourceApi(store, (_, _) -> "127.0.0.2"));
    this.controller = new JobController(objects, () -> now);
  }

  @AfterEach
  void close() {
    store.close();
  }

  @Test
  void failedPods_areReplacedAfterGrowingWaits_untilTheLimit() {
    start("'backoffLimit': 2");
    for (int seconds : List.of(10, 20)) {
      exit(running().getFirst(), 137);
      pass(seconds - 1);
      assertThat(running()).isEmpty();
      pass(1);
      assertThat(running()).hasSize(1);
    }
    exit(running().getFirst(), 137);
    assertThat(conditions())
        .containsExactly("FailureTarget BackoffLimitExceeded", "Failed BackoffLimitExceeded");
    pass(3600);
    assertThat(pods()).hasSize(3);
    assertThat(counter("failed")).isEqualTo(3);
  }

  @Test
  void failurePolicy_ignoresADisruption_andFailsAtAnExitCode() {
    start("'backoffLimit': 0, " + POLICY);
    ObjectNode evicted = running().getFirst();
    objects.change("pods", evicted, pod -> Disruptions.mark(pod, "EvictionByEvictionAPI", ""));
    delete(evicted);
    pass(3600);
    assertThat(pods()).as("no second Pod while the first may still run").hasSize(1);
    exit(evicted, 143);
    pass(10);
    assertThat(counter("failed")).isZero();
    exit(running().getFirst(), 1);
    assertThat(conditions()).contains("Failed PodFailurePolicy");
    assertThat(job().at("/status/conditions/1/message").asText())
        .endsWith("failed with exit code 1 matching FailJob rule at index 1");
  }

  @Test
  void deletedPod_countsAndIsReplacedWhileItStillRuns_byDefault() {
    start("");
    delete(running().getFirst());
    pass(10);
    assertThat(List.of(counter("failed"), counter("terminating"), counter("active")))
        .containsOnly(1L);
  }

  @Test
  void deadline_countsFromTheResumption_andFailsTheJobOnceItsPodIsGone() {
    start("'activeDeadlineSeconds': 60");
    suspend(true);
    exit(pods().getFirst(), 143);
    pass(3600);
    assertThat(conditions()).containsExactly("Suspended JobSuspended");
    assertThat(counter("failed")).isZero();
    suspend(false);
    pass(59);
    ObjectNode pod = running().getFirst();
    pass(1);
    assertThat(conditions()).containsExactly("FailureTarget DeadlineExceeded");
    exit(pod, 0);
    assertThat(conditions()).endsWith("Failed DeadlineExceeded");
  }

  @Test
  void finishedJob_goesWithItsPods_afterItsTimeToLive() {
    start("'ttlSecondsAfterFinished': 3600");
    exit(running().getFirst(), 0);
    assertThat(conditions())
        .containsExactly("SuccessCriteriaMet CompletionsReached", "Complete CompletionsReached");
    assertThat(pods()).hasSize(1);
    pass(7200);
    assertThat(pods()).isEmpty();
    assertThat(objects.all(JobController.JOBS)).isEmpty();
  }

  @Test
  void podOfADeletedNode_failsAndIsReplaced() {
    start(POLICY);
    String first = ControllerClient.uid(running().getFirst());
    var nodes = new NodeLifecycleController(objects, () -> now);
    nodes.reconcile();
    pass(40);
    nodes.reconcile();
    settle();
    pass(10);
    assertThat(pods()).singleElement().matches(pod -> !ControllerClient.uid(pod).equals(first));
    assertThat(counter("failed")).isZero();
  }

  /// Pods succeed, fail and are deleted at random, and the controller restarts.
  @Test
  void everyPod_isCountedOnce() {
    Seeds.forEach(
        Effort.choose(10, 30),
        random -> {
          int parallelism = random.nextInt(1, 4);
          int completions = random.nextInt(1, 5);
          int limit = random.nextInt(4);
          start(
              "'parallelism': %d, 'completions': %d, 'backoffLimit': %d, 'podReplacementPolicy': 'Failed'"
                  .formatted(parallelism, completions, limit));
          int succeeded = 0;
          int failed = 0;
          for (List<ObjectNode> running = running(); !running.isEmpty(); running = running()) {
            assertThat(running.size())
                .isLessThanOrEqualTo(Math.min(parallelism, completions - succeeded));
            assertThat(conditions())
                .noneMatch(each -> each.startsWith("Failed") || each.startsWith("Complete"));
            ObjectNode pod = running.get(random.nextInt(running.size()));
            if (random.nextInt(4) == 0) {
              delete(pod);
            } else if (failed <= limit && random.nextBoolean()) {
              exit(pod, 0);
              succeeded++;
            } else {
              exit(pod, 137);
              failed++;
            }
            if (random.nextBoolean()) {
              controller = new JobController(objects, () -> now);
            }
            pass(600);
          }
          assertThat(counter("succeeded")).isEqualTo(succeeded);
          assertThat(counter("failed")).isEqualTo(failed);
          assertThat(conditions().getLast()).startsWith(failed > limit ? "Failed" : "Complete");
          assertThat(pods()).noneMatch(JobController::isTracked);
        });
  }

  /// Creates a Job in a new namespace. Its Pods are on a node from the start.
  private void start(String spec) {
    namespace = "n" + store.version();
    ObjectNode space = Json.object();
    Json.with(space, "metadata").put("name", namespace);
    objects.create("namespaces", space);
    ObjectNode job = Json.object();
    Json.with(job, "metadata").put("name", "job").put("namespace", namespace);
    ObjectNode pod = Json.with(job, "spec", "template", "spec");
    pod.put("restartPolicy", "Never").put("nodeName", "node-1");
    pod.putArray("containers").addObject().put("name", "main").put("image", "busybox");
    Json.with(job, "spec").setAll((ObjectNode) Json.parse("{" + spec.replace('\'', '"') + "}"));
    objects.create(JobController.JOBS, job);
    settle();
  }

  private void settle() {
    long before;
    do {
      before = store.version();
      controller.reconcile();
      new GarbageCollector(objects).reconcile();
    } while (store.version() != before);
  }

  private void pass(int seconds) {
    now = now.plusSeconds(seconds);
    settle();
  }

  private void exit(ObjectNode pod, int code) {
    objects.change(
        "pods",
        pod,
        next -> {
          ObjectNode status =
              Json.with(next, "status").put("phase", code == 0 ? "Succeeded" : "Failed");
          ObjectNode container =
              status.putArray("containerStatuses").addObject().put("name", "main");
          Json.with(container, "state", "terminated").put("exitCode", code);
          return next;
        });
    settle();
  }

  private void delete(ObjectNode pod) {
    objects.delete(objects.api().type("pods"), pod, DeleteOptions.Propagation.BACKGROUND);
    settle();
  }

  private void suspend(boolean suspend) {
    objects.change(
        JobController.JOBS,
        job(),
        next -> {
          Json.with(next, "spec").put("suspend", suspend);
          return next;
        });
    settle();
  }

  private ObjectNode job() {
    return objects.get(JobController.JOBS, namespace, "job").orElseThrow();
  }

  private long counter(String name) {
    return Json.number(job(), 0, "status", name);
  }

  private List<String> conditions() {
    return Json.items(job(), "status", "conditions").stream()
        .filter(each -> Json.text(each, "status").equals("True"))
        .map(each -> Json.text(each, "type") + " " + Json.text(each, "reason"))
        .toList();
  }

  private List<ObjectNode> pods() {
    return objects.in("pods", namespace);
  }

  private List<ObjectNode> running() {
    return pods().stream().filter(pod -> !PodJson.isOver(pod)).toList();
  }
}
