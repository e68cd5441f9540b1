package io.kvorum.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.operator.model.PodState;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.objects.MemberArguments;
import io.kvorum.testkit.Effort;
import io.kvorum.testkit.Seeds;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// The settings with which a lost Pod returns while edits overtake each other. The planner has only
/// the stored records, so each step is also a restart of the operator.
final class LostPodSimulationTest {
  /// From the weakest to the strictest.
  private enum Clients {
    PLAINTEXT("source: None"),
    TLS("source: Operator, clientAuth: None"),
    OPTIONAL("source: Operator, clientAuth: Optional"),
    REQUIRED("source: Operator, clientAuth: Required");

    final String fields;

    Clients(String fields) {
      this.fields = fields;
    }

    static Clients of(Pod pod) {
      List<String> flags = pod.getSpec().getContainers().getFirst().getArgs();
      if (flags.contains("--client-cert-auth=true")) {
        return flags.contains("--client-cert-optional=true") ? OPTIONAL : REQUIRED;
      }
      return flags.contains("--listen-client-urls=https://0.0.0.0:2379") ? TLS : PLAINTEXT;
    }
  }

  private enum Rest {
    VALID("version: 1.0.0"),
    NEWER("version: 1.0.1"),
    WRONG("version: 1.0.0, image: {repository: missing}"),
    REJECTED("version: 1.0.0, resources: {requests: {memory: 2Gi}, limits: {memory: 1Gi}}");

    final String fields;

    Rest(String fields) {
      this.fields = fields;
    }
  }

  @Test
  void lastStrictPod_returnsStrict() {
    var run = new Run(Clients.REQUIRED, true);
    run.edit(Clients.PLAINTEXT, Rest.VALID);
    run.until(() -> run.ran.get("demo-2") == Clients.PLAINTEXT);
    run.edit(Clients.REQUIRED, Rest.REJECTED);

    assertThat(run.recreate("demo-1")).isEqualTo(Clients.REQUIRED);
  }

  @Test
  void strictCanaryThatTheOperatorNeverSaw_returnsStrict() {
    var run = new Run(Clients.PLAINTEXT, true);
    run.edit(Clients.REQUIRED, Rest.VALID);
    run.until(() -> run.last instanceof Step.CreatePod);
    run.withoutOperator();
    run.edit(Clients.REQUIRED, Rest.REJECTED);

    assertThat(run.recreate("demo-3")).isEqualTo(Clients.REQUIRED);
  }

  @Test
  void tlsThatWasTurnedOff_needsACanaryAgain() {
    var run = new Run(Clients.REQUIRED, true);
    run.edit(Clients.PLAINTEXT, Rest.VALID);
    run.until(() -> run.last instanceof Step.Done);
    run.edit(Clients.REQUIRED, Rest.REJECTED);

    assertThat(run.recreate("demo-1")).isEqualTo(Clients.PLAINTEXT);
  }

  @Test
  void secondWrongEdit_getsNoSecondCanary() {
    var run = new Run(Clients.TLS, true);
    run.edit(Clients.TLS, Rest.WRONG);
    run.lose("demo-3");
    run.until(run::votersHavePods);
    run.edit(Clients.REQUIRED, Rest.WRONG);
    run.lose("demo-1");

    run.until(run.sim.world::hasQuorum);
  }

  @Test
  void allPodsLostDuringAWrongEdit_regainTheQuorum() {
    var run = new Run(Clients.TLS, true);
    run.edit(Clients.TLS, Rest.WRONG);
    run.sim.world.members().forEach(run::lose);

    run.until(run.sim.world::hasQuorum);
  }

  @Test
  void allPodsLostWithBrokenSettings_areCuredByAnEdit() {
    for (boolean editsFirst : List.of(true, false)) {
      var run = new Run(Clients.TLS, true);
      var world = run.sim.world;
      String old = Objects.requireNonNull(run.kubernetes.pods.get("demo-1")).template;
      run.kubernetes.unplaceable.add(old);
      world.members().forEach(run::lose);
      if (!editsFirst) {
        run.until(run::votersHavePods);
        run.withoutOperator();
      }
      run.edit(Clients.TLS, Rest.NEWER);
      var limit = world.now.plus(Duration.ofMinutes(2));

      run.until(world::hasQuorum);
      assertThat(world.now).isBefore(limit);
      run.until(() -> run.last instanceof Step.Done);
      assertThat(world.members()).containsExactly("demo-1", "demo-2", "demo-3");
    }
  }

  @Test
  void secondEditThatCutsOff_getsNoSecondCanary() {
    var run = new Run(Clients.TLS, true);
    run.cutOffVersion("1.0.1");
    run.edit(Clients.TLS, Rest.NEWER);
    run.lose("demo-3");
    run.sim.run(Duration.ofMinutes(1));
    run.edit(Clients.REQUIRED, Rest.NEWER);
    run.lose("demo-1");
    run.sim.run(Duration.ofMinutes(30));

    assertThat(run.sim.world.hasQuorum()).isTrue();
  }

  @Test
  void votersCutOffLongAfterAReplacement_areCuredByAnEditThatAlsoScales() {
    var run = new Run(Clients.TLS, true);
    Objects.requireNonNull(run.kubernetes.volumes.get("demo-3")).cutOff = true;
    run.until(() -> run.last instanceof Step.Done);
    run.cutOffVersion("1.0.0");
    run.withoutOperator();
    run.sim.apply(((ObjectNode) run.spec(Rest.NEWER)).put("replicas", 5));

    run.until(() -> run.last instanceof Step.Done);
  }

  @Test
  void allVotersCutOff_areCuredByAnEdit() {
    var run = new Run(Clients.TLS, true);
    Objects.requireNonNull(run.kubernetes.volumes.get("demo-3")).cutOff = true;
    run.sim.run(Duration.ofMinutes(1));
    run.cutOffVersion("1.0.0");
    run.withoutOperator();
    run.edit(Clients.TLS, Rest.NEWER);

    run.until(() -> run.last instanceof Step.Done);
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 3})
  void podsOfACordonedPool_followAnEditToAnother(int lost) {
    var run = new Run(Clients.TLS, true);
    var world = run.sim.world;
    run.kubernetes.nodes = 6;
    run.kubernetes.volumesMove = true;
    run.kubernetes.unplaceable.add(
        Objects.requireNonNull(run.kubernetes.pods.get("demo-1")).template);
    world.members().forEach(member -> run.kubernetes.cordoned.add(world.nodeOf(member)));
    world.members().stream().limit(lost).forEach(run::lose);
    run.sim.run(Duration.ofMinutes(1));
    run.edit(Clients.TLS, Rest.NEWER);

    run.until(world::hasQuorum);
  }

  @Test
  void tlsThatWasTurnedOnInHibernation_holdsFromTheFirstPod() {
    var run = new Run(Clients.PLAINTEXT, true);
    run.sim.apply(((ObjectNode) run.spec(Rest.VALID)).put("replicas", 0));
    run.until(() -> run.last instanceof Step.Done);
    run.edit(Clients.REQUIRED, Rest.VALID);
    run.until(run::votersHavePods);
    run.withoutOperator();

    assertThat(run.ran.values()).containsOnly(Clients.REQUIRED);
  }

  @Test
  void undoneEdit_leavesARecreatedPodAlone() {
    var run = new Run(Clients.OPTIONAL, true);
    run.edit(Clients.REQUIRED, Rest.REJECTED);
    run.recreate("demo-1");
    var pod = run.kubernetes.pods.get("demo-1");
    run.edit(Clients.OPTIONAL, Rest.VALID);
    run.until(() -> run.last instanceof Step.Done);

    assertThat(run.kubernetes.pods.get("demo-1")).isSameAs(pod);
  }

  @Test
  @Tag("slow")
  void anyEditsAndFaults_keepTlsAndAQuorum() {
    Seeds.forEach(
        Effort.choose(20, 500),
        random -> {
          var run = new Run(any(random, List.of(Clients.values())), random.nextBoolean());
          for (int event = 0; event < 14; event++) {
            run.disturb(random);
            for (int steps = random.nextInt(1 << random.nextInt(6)); steps > 0; steps--) {
              run.step();
            }
          }
          run.heal();
          run.until(() -> run.sim.world.hasQuorum() && run.votersHavePods());
          run.edit(run.asked, Rest.VALID);
          run.until(() -> run.last instanceof Step.Done);
        });
  }

  private static <T> T any(RandomGenerator random, List<T> values) {
    return values.get(random.nextInt(values.size()));
  }

  /// A cluster of three, whose Pods are checked as they are created.
  private static final class Run {
    private static final int MOST_STEPS = 1_000;

    final ManifestSimulation sim;
    final FakeKubernetes kubernetes;
    final Map<String, Clients> ran = new HashMap<>();
    final Map<String, Boolean> ranWithPeerTls = new HashMap<>();
    final List<String> history = new ArrayList<>();
    Clients asked;
    boolean asksForPeerTls;
    Step last = new Step.Wait("");

    Run(Clients clients, boolean peerTls) {
      asked = clients;
      asksForPeerTls = peerTls;
      sim =
          new ManifestSimulation(
              spec(Rest.VALID),
              (desired, seen) -> last = Planner.next(desired, seen).step(),
              false);
      kubernetes = sim.world.kubernetes;
      sim.settle();
      noteRunningPods();
    }

    private JsonNode spec(Rest rest) {
      String text =
          "spec: {%s, tls: {client: {%s}, peer: {source: %s}}}"
              .formatted(rest.fields, asked.fields, asksForPeerTls ? "Operator" : "None");
      history.add(text);
      return Serialization.unmarshal(text, JsonNode.class).get("spec");
    }

    void edit(Clients clients, Rest rest) {
      asked = clients;
      sim.apply(spec(rest));
    }

    void disturb(RandomGenerator random) {
      String member = any(random, List.copyOf(kubernetes.volumes.keySet()));
      switch (random.nextInt(9)) {
        case 0, 1, 2, 3 -> {
          asksForPeerTls |= random.nextInt(4) == 0;
          edit(any(random, List.of(Clients.values())), any(random, List.of(Rest.values())));
        }
        case 4, 5, 6 -> lose(member);
        case 7 -> withoutOperator();
        default -> {
          heal();
          var volume = Objects.requireNonNull(kubernetes.volumes.get(member));
          volume.cutOff = random.nextBoolean();
          volume.slow = !volume.cutOff;
          history.add(member + (volume.cutOff ? " is cut off" : " is slow"));
        }
      }
    }

    void cutOffVersion(String version) {
      sim.world.afterTick =
          () ->
              kubernetes.volumes.forEach((name, volume) ->
                  volume.cutOff =
                      !kubernetes.pods.containsKey(name)
                          || sim.pod(name)
                              .getSpec()
                              .getContainers()
                              .getFirst()
                              .getImage()
                              .contains(version));
      sim.world.afterTick.run();
    }

    void heal() {
      for (var volume : kubernetes.volumes.values()) {
        volume.cutOff = false;
        volume.slow = false;
      }
    }

    void withoutOperator() {
      for (int second = 0; second < 30; second++) {
        sim.world.tick(Duration.ofSeconds(1));
      }
      noteRunningPods();
    }

    private void lose(String member) {
      history.add(member + " loses its Pod");
      kubernetes.pods.remove(member);
      sim.world.tick(Duration.ofSeconds(1));
      noteRunningPods();
    }

    Clients recreate(String member) {
      lose(member);
      until(() -> sim.world.runs(member));
      return Clients.of(sim.pod(member));
    }

    boolean votersHavePods() {
      return sim.world.observe().members().stream()
          .noneMatch(m -> m.record().phase().votes() && m.pod() instanceof PodState.Absent);
    }

    void until(BooleanSupplier done) {
      int steps = 0;
      do {
        require(steps++ < MOST_STEPS, "the cluster is stuck");
        step();
      } while (!done.getAsBoolean());
    }

    void step() {
      sim.run(Duration.ofMillis(1));
      String line = "  " + last.action() + " " + last.text();
      if (!line.equals(history.getLast())) {
        history.add(line);
      }
      if (last instanceof Step.CreatePod && kubernetes.pods.containsKey(last.member())) {
        checkNewPod(last.member());
      }
      noteRunningPods();
    }

    private void checkNewPod(String member) {
      Pod pod = sim.pod(member);
      Clients got = Clients.of(pod);
      require(
          got.compareTo(asked) >= 0 || got.compareTo(ran.getOrDefault(member, got)) >= 0,
          "client TLS is weakened");
      require(
          MemberArguments.encryptsToPeers(pod) || !ranWithPeerTls.getOrDefault(member, false),
          "peer TLS is weakened");
      long wrong =
          kubernetes.pods.values().stream()
              .filter(each -> each.role == PodState.Role.VOTER)
              .filter(each -> each.defect == PodState.Trouble.IMAGE)
              .count();
      require(wrong < 2, "a wrong edit has reached a quorum");
    }

    private void noteRunningPods() {
      for (String member : kubernetes.pods.keySet()) {
        if (sim.world.runs(member)) {
          ran.put(member, Clients.of(sim.pod(member)));
          ranWithPeerTls.put(member, MemberArguments.encryptsToPeers(sim.pod(member)));
        }
      }
    }

    private void require(boolean holds, String violation) {
      if (!holds) {
        throw new AssertionError(violation + " after\n" + String.join("\n", history));
      }
    }
  }
}
