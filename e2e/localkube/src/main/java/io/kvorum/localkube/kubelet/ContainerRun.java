package io.kvorum.localkube.kubelet;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.localkube.json.Json;
import io.kvorum.testkit.ControlGroup;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/// One container of a Pod, across restarts. Only the Pod's worker calls it, except [#exec]. Probes
/// and process exits are reported through volatile fields, and wake the worker.
final class ContainerRun {

  /// The first restart is immediate, and then the backoff doubles. The maximum is below Kubernetes'
  /// five minutes, because a user is waiting.
  private static final Duration FIRST_PAUSE = Duration.ofSeconds(1);

  private static final Duration LONGEST_PAUSE = Duration.ofSeconds(20);

  /// A process that ran this long is restarted without a backoff.
  private static final Duration STEADY = Duration.ofSeconds(60);

  /// Probes per period while a container is starting. Kubernetes probes once per period, which is
  /// slow when a user is waiting.
  private static final int FAST_PROBES_PER_PERIOD = 10;

  private static final int SIGKILL_EXIT = 137;

  sealed interface State {}

  record Waiting(String reason, String message) implements State {}

  record Running(Process process, Instant since, TerminationMessage message) implements State {}

  record Ended(int exitCode, String reason, String message, Instant since, Instant until)
      implements State {}

  /// The dependencies of a run.
  ///
  /// @param wake wakes the Pod's worker
  /// @param warn records a Warning event, given its reason and message
  record Dependencies(
      String processName, Processes processes, Runnable wake, BiConsumer<String, String> warn) {}

  private final JsonNode container;
  private final Dependencies around;
  private State state = new Waiting("ContainerCreating", "");
  private @Nullable Ended last;
  private int restarts;
  private int quickEnds;
  private Instant notBefore = Instant.EPOCH;
  private CountDownLatch probing = new CountDownLatch(0);
  private volatile boolean started;
  private volatile boolean ready;
  private volatile Optional<ContainerExec> exec = Optional.empty();

  /// `before` is the container's status from a previous run of the kubelet, or a missing node.
  ContainerRun(JsonNode container, JsonNode before, Dependencies around) {
    this.container = container;
    this.around = around;
    JsonNode ended =
        Json.at(before, Json.has(before, "state", "waiting") ? "lastState" : "state", "terminated");
    if (ended != null || Json.has(before, "state", "running")) {
      restarts = (int) Json.number(before, 0, "restartCount");
      state =
          ended != null
              ? new Ended(
                  (int) Json.number(ended, 0, "exitCode"),
                  Json.text(ended, "reason"),
                  Json.text(ended, "message"),
                  Instant.parse(Json.text(ended, "startedAt")),
                  Instant.parse(Json.text(ended, "finishedAt")))
              : new Ended(
                  SIGKILL_EXIT,
                  "Error",
                  "",
                  Instant.parse(Json.text(before, "state", "running", "startedAt")),
                  now());
    }
  }

  private static Instant now() {
    return Instant.now().truncatedTo(ChronoUnit.SECONDS);
  }

  String name() {
    return Json.text(container, "name");
  }

  JsonNode spec() {
    return container;
  }

  State state() {
    return state;
  }

  /// The way into the container, while it runs.
  Optional<ContainerExec> exec() {
    return exec;
  }

  boolean isReady() {
    return state instanceof Running && ready;
  }

  int restarts() {
    return restarts;
  }

  /// The restart count of the next process.
  int nextRestartCount() {
    return last != null || state instanceof Ended ? restarts + 1 : restarts;
  }

  /// Updates the state if the process has exited.
  void poll() {
    if (state instanceof Running running && !running.process().isAlive()) {
      ended(running);
    }
  }

  private void ended(Running run) {
    probing.countDown();
    exec.ifPresent(ContainerExec::end);
    exec = Optional.empty();
    ready = false;
    started = false;
    boolean hasOomKill = new ControlGroup(around.processName()).hasOomKill();
    if (hasOomKill) {
      around.warn().accept("OOMKilling", "container " + name() + " has exceeded its memory limit");
    }
    around.processes().ended(around.processName(), run.process());
    int exitCode = run.process().exitValue();
    String reason = exitCode == 0 ? "Completed" : hasOomKill ? "OOMKilled" : "Error";
    boolean steady = Duration.between(run.since(), Instant.now()).compareTo(STEADY) >= 0;
    quickEnds = steady ? 0 : quickEnds + 1;
    notBefore = Instant.now().plus(pause());
    state = new Ended(exitCode, reason, run.message().read(exitCode), run.since(), now());
  }

  private Duration pause() {
    if (quickEnds <= 1) {
      return Duration.ZERO;
    }
    Duration doubled = FIRST_PAUSE.multipliedBy(1L << Math.min(quickEnds - 2, 10));
    return doubled.compareTo(LONGEST_PAUSE) > 0 ? LONGEST_PAUSE : doubled;
  }

  /// The remaining backoff, or zero if the container may start now.
  Duration untilStart() {
    Duration left = Duration.between(Instant.now(), notBefore);
    return left.isNegative() ? Duration.ZERO : left;
  }

  /// Puts the container into the waiting state, with a reason and a message.
  void waitFor(String reason, String message) {
    if (state instanceof Ended ended) {
      last = ended;
    }
    state = new Waiting(reason, message);
  }

  /// Starts a process.
  void start(Processes.Start start, ImageCatalogue.Image image, ContainerCommand.Place place)
      throws IOException {
    boolean again = last != null || state instanceof Ended;
    if (state instanceof Ended ended) {
      last = ended;
    }
    var message = TerminationMessage.prepare(container, place.mounts(), start.log());
    Process process = around.processes().start(start);
    if (again) {
      restarts++;
    }
    state = new Running(process, now(), message);
    var _ = process.onExit().thenRun(around.wake());
    var inside = new ContainerExec(around.processes(), start, image, place);
    exec = Optional.of(inside);
    probe(process, place.address(), inside);
  }

  private void probe(Process process, String address, ContainerExec inside) {
    var stop = new CountDownLatch(1);
    probing = stop;
    Optional<Probe> startup = Probe.of(container, "startupProbe", address, inside);
    Optional<Probe> liveness = Probe.of(container, "livenessProbe", address, inside);
    Optional<Probe> readiness = Probe.of(container, "readinessProbe", address, inside);
    Thread.ofVirtual()
        .name("probe-" + around.processName())
        .start(() -> {
          if (startup.isPresent()
              && !new Watch(stop, startup.get(), "Startup", FAST_PROBES_PER_PERIOD)
                  .untilSuccess(process)) {
            return;
          }
          started = true;
          ready = readiness.isEmpty();
          around.wake().run();
          readiness.ifPresent(probe ->
              Thread.ofVirtual()
                  .start(() ->
                      new Watch(stop, probe, "Readiness", FAST_PROBES_PER_PERIOD).keepReady()));
          liveness.ifPresent(probe -> new Watch(stop, probe, "Liveness", 1).keepAlive(process));
        });
  }

  /// Runs one probe repeatedly until the process exits.
  private final class Watch {
    private final CountDownLatch stop;
    private final Probe probe;
    private final String kind;
    private int probesPerPeriod;
    private int successes;
    private int failures;

    Watch(CountDownLatch stop, Probe probe, String kind, int probesPerPeriod) {
      this.stop = stop;
      this.probe = probe;
      this.kind = kind;
      this.probesPerPeriod = probesPerPeriod;
    }

    private boolean awaitInitialDelay() {
      return awaitTurn(probe.initialDelaySeconds() * 1_000L);
    }

    private boolean awaitPeriod() {
      return awaitTurn(probe.periodSeconds() * 1_000L / probesPerPeriod);
    }

    /// Waits until the next probe is due. Returns false if the process has exited.
    private boolean awaitTurn(long millis) {
      try {
        return !stop.await(millis, TimeUnit.MILLISECONDS);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return false;
      }
    }

    private void ask() {
      Optional<String> failure = probe.failure();
      successes = failure.isEmpty() ? successes + 1 : 0;
      failures = failure.isEmpty() ? 0 : failures + 1;
      if (failures == mostFailures() && stop.getCount() > 0) {
        around.warn().accept("Unhealthy", kind + " probe failed: " + failure.orElse(""));
      }
    }

    private int mostFailures() {
      return probe.failureThreshold() * probesPerPeriod;
    }

    boolean untilSuccess(Process process) {
      for (boolean on = awaitInitialDelay(); on; on = awaitPeriod()) {
        ask();
        if (successes >= probe.successThreshold()) {
          return true;
        }
        if (failures >= mostFailures()) {
          kill(process, kind + " probe failed");
          return false;
        }
      }
      return false;
    }

    void keepReady() {
      for (boolean on = awaitInitialDelay(); on; on = awaitPeriod()) {
        ask();
        boolean before = ready;
        if (successes >= probe.successThreshold()) {
          ready = true;
        } else if (failures >= mostFailures()) {
          ready = false;
        }
        if (ready != before) {
          probesPerPeriod = ready ? 1 : FAST_PROBES_PER_PERIOD;
          around.wake().run();
        }
      }
    }

    void keepAlive(Process process) {
      for (boolean on = awaitInitialDelay(); on; on = awaitPeriod()) {
        ask();
        if (failures >= mostFailures()) {
          kill(process, kind + " probe failed");
          return;
        }
      }
    }
  }

  private void kill(Process process, String why) {
    around.warn().accept("Killing", "container " + name() + ": " + why);
    stopProcess(process, Duration.ofSeconds(10));
  }

  /// Ends the process: SIGTERM, and SIGKILL after the grace period. Blocks until it is gone.
  void stop(Duration grace) {
    if (state instanceof Running(Process process, _, _)) {
      stopProcess(process, grace);
      poll();
    }
  }

  private static void stopProcess(Process process, Duration grace) {
    try {
      if (grace.isPositive()) {
        process.destroy();
        if (process.waitFor(grace.toMillis(), TimeUnit.MILLISECONDS)) {
          return;
        }
      }
      process.destroyForcibly();
      process.waitFor();
    } catch (InterruptedException e) {
      process.destroyForcibly();
      Thread.currentThread().interrupt();
    }
  }

  /// Its entry in `status.containerStatuses`.
  ObjectNode status() {
    ObjectNode status = Json.object();
    String image = Json.text(container, "image");
    status.put("name", name());
    status.put("image", image);
    status.put("imageID", image);
    status.put("ready", isReady());
    status.put("started", state instanceof Running && started);
    status.put("restartCount", restarts);
    describe(Json.with(status, "state"), state);
    if (state instanceof Running(Process process, _, _)) {
      status.put("containerID", "process://" + process.pid());
    }
    ObjectNode lastState = status.putObject("lastState");
    if (last != null) {
      describe(lastState, last);
    }
    return status;
  }

  private static void describe(ObjectNode at, State state) {
    switch (state) {
      case Waiting(String reason, String message) -> {
        ObjectNode waiting = at.putObject("waiting").put("reason", reason);
        if (!message.isEmpty()) {
          waiting.put("message", message);
        }
      }
      case Running(_, Instant since, _) -> at.putObject("running").put("startedAt", "" + since);
      case Ended(int exitCode, String reason, String message, Instant since, Instant until) -> {
        ObjectNode terminated =
            at.putObject("terminated")
                .put("exitCode", exitCode)
                .put("reason", reason)
                .put("startedAt", "" + since)
                .put("finishedAt", "" + until);
        if (!message.isEmpty()) {
          terminated.put("message", message);
        }
      }
    }
  }
}
