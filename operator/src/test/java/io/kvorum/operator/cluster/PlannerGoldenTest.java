package io.kvorum.operator.cluster;

import io.kvorum.crds.OperationType;
import io.kvorum.crds.StorageSpec;
import io.kvorum.operator.cluster.FakeKubernetes.Pod;
import io.kvorum.operator.model.DesiredState;
import io.kvorum.operator.model.ObservedState;
import io.kvorum.operator.model.Scheme;
import io.kvorum.operator.model.Situation;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.recovery.RestoreRules;
import io.kvorum.testkit.Golden;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;

/// What the planner does, as texts. `plan` shows the step for one observation; the other commands
/// live through a world without faults and show every step with its time in seconds.
final class PlannerGoldenTest {

  private static final Duration LONGEST = Duration.ofMinutes(40);

  @TestFactory
  List<DynamicTest> scripts() {
    return Golden.scripts(Path.of("src/test/resources/plan"), () -> new Interpreter()::run);
  }

  private static final class Interpreter {

    private @Nullable ClusterSimulation world;

    String run(Golden.Case command) {
      return switch (command.name()) {
        case "plan" -> PlanScript.plan(command);
        case "form" -> {
          world = new ClusterSimulation(number(command, 0), false);
          yield awaitHealthyVoters(world, LONGEST);
        }
        case "restore" -> {
          world = new ClusterSimulation(number(command, 0), false);
          world.restoreFrom(command.args().get(1));
          yield awaitHealthyVoters(world, limit(command));
        }
        default -> change(Objects.requireNonNull(world), command);
      };
    }

    private static String change(ClusterSimulation world, Golden.Case command) {
      switch (command.name()) {
        case "scale" -> world.scale(number(command, 0));
        case "replace" -> world.ask(OperationType.REPLACE_MEMBER, command.args().getFirst());
        case "move-leader" -> world.ask(OperationType.MOVE_LEADER, String.join("", command.args()));
        case "close-window" -> world.follow(true, FaultScenario.NEVER);
        case "rollout" -> world.ask(OperationType.ROLLOUT, "");
        case "edit-restore" -> world.restoreFrom(command.args().getFirst());
        case "remove-restore" -> world.restoreFrom(null);
        case "recover" -> world.askForRecovery(command.args().getFirst(), world.clusterId());
        case "restore-in-place" -> world.askForRestore(world.clusterId());
        case "nodes-up" -> world.kubernetes.deadNodes.clear();
        case "fail-job" -> world.recoveries.nextJobFails = true;
        case "acknowledge" -> world.acknowledgeDataLoss();
        case "suspend" -> world.suspend(command.args().getFirst());
        case "resume" -> world.resumeAll();
        case "lose-state" -> world.loseState();
        case "use-certificates" -> world.certificates.inUse = true;
        case "delete-ca" -> world.certificates.deleteAuthority();
        case "cancel" -> world.kubernetes.requests.clear();
        case "kill" -> world.stop(pod(world, command), 137);
        case "delete-pod" -> deletePod(world, command.args().getFirst());
        case "delete-pod-and-volume" -> {
          deletePod(world, command.args().getFirst());
          Objects.requireNonNull(world.kubernetes.volumes.get(command.args().getFirst()))
                  .terminating =
              true;
        }
        case "wipe-volume" ->
            Objects.requireNonNull(world.kubernetes.volumes.get(command.args().getFirst()))
                    .identity =
                null;
        case "delete-claim" ->
            Objects.requireNonNull(world.kubernetes.volumes.get(command.args().getFirst()))
                    .terminating =
                true;
        case "delete-all-claims" ->
            world.kubernetes.volumes.values().forEach(volume -> volume.terminating = true);
        case "delete-and-apply" -> world.startOver(command.args().getFirst().equals("orphan"));
        case "adopt-volumes" -> world.decide(StorageSpec.ExistingVolumes.ADOPT);
        case "node-down" -> world.kubernetes.deadNodes.put(pod(world, command).node, world.now);
        case "use-https" -> world.use(Scheme.HTTPS, new DesiredState.Templates("t3", "t3s"));
        case "new-template" -> world.use(Scheme.HTTP, new DesiredState.Templates("t2", "t2s"));
        default -> throw new IllegalArgumentException(command.name());
      }
      return awaitHealthyVoters(world, limit(command));
    }

    private static Duration limit(Golden.Case command) {
      String limit = command.args().isEmpty() ? "" : command.args().getLast();
      return limit.endsWith("s") ? Duration.parse("PT" + limit) : LONGEST;
    }

    private static int number(Golden.Case command, int at) {
      return Integer.parseInt(command.args().get(at));
    }

    private static Pod pod(ClusterSimulation world, Golden.Case command) {
      return Objects.requireNonNull(world.kubernetes.pods.get(command.args().getFirst()));
    }

    private static void deletePod(ClusterSimulation world, String name) {
      Pod pod = Objects.requireNonNull(world.kubernetes.pods.get(name));
      pod.running = false;
      pod.terminating = true;
    }

    /// Steps until nothing is left to do, or the time is over; a wait is shown when it begins.
    private static String awaitHealthyVoters(ClusterSimulation world, Duration limit) {
      var transcript = new StringBuilder();
      var start = world.now;
      String shown = "";
      world.tick(Duration.ZERO);
      while (Duration.between(start, world.now).compareTo(limit) < 0) {
        ObservedState observed = world.observe();
        Step step = Planner.next(world.desired, observed).step();
        String outcome = perform(world, step);
        String text = StepText.of(step) + outcome;
        boolean waits = step instanceof Step.Wait || !outcome.isEmpty();
        if (!text.equals(shown)) {
          transcript.append(
              "%4ds %s%n".formatted(Duration.between(start, world.now).toSeconds(), text));
        }
        RestoreRules.completion(new Situation(world.desired, observed), step, false)
            .ifPresent(event ->
                transcript.append(
                    "      Event %s — %s\n".formatted(event.reason().text(), event.message())));
        shown = waits ? text : "";
        if (step instanceof Step.Done) {
          return transcript.toString();
        }
        world.tick(waits ? Duration.ofSeconds(1) : Duration.ofMillis(100));
      }
      return transcript.toString();
    }

    private static String perform(ClusterSimulation world, Step step) {
      try {
        world.perform(step, world.kubernetes.stateVersion);
        return "";
      } catch (FakeStore.Rejected | FakeKubernetes.Forbidden rejected) {
        return " => " + rejected.getMessage();
      }
    }
  }
}
