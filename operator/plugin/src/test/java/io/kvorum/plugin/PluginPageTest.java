package io.kvorum.plugin;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.crds.Finding;
import io.kvorum.crds.OperationType;
import io.kvorum.crds.Reason;
import io.kvorum.crds.StoreCluster;
import io.kvorum.operator.cluster.ClusterSimulation;
import io.kvorum.operator.cluster.NodePool;
import io.kvorum.operator.cluster.Planner;
import io.kvorum.operator.cluster.status.StatusBuilder;
import io.kvorum.operator.cluster.status.StepResult;
import io.kvorum.operator.model.Decision;
import io.kvorum.operator.model.DesiredState;
import io.kvorum.operator.model.MemberDetails;
import io.kvorum.operator.model.ObservedMember;
import io.kvorum.operator.model.ObservedState;
import io.kvorum.operator.model.PodState;
import io.kvorum.operator.model.Situation;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.model.StepOutcome;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.operator.objects.PodPolicy;
import io.kvorum.testkit.Golden;
import io.kvorum.testkit.ProjectRoot;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/// The texts in `docs/run/kubectl.md` are what the plugin prints for a simulated cluster, whose
/// status the operator's own code writes.
final class PluginPageTest {

  private static final Pattern EXAMPLE =
      Pattern.compile("(<!-- (?<name>[a-z -]+) -->\n```text\n\\$ .*\n)(?s:.*?)```");

  private static final String THREE = "replicas: 3, version: 0.2.0";
  private static final String MANUAL = THREE + ", failurePolicy: {mode: Manual}";

  private static final String WINDOW =
      ", maintenanceWindows: [{days: [Sat], start: '02:00', duration: 4h, timeZone: Europe/Berlin}]";

  private static final Map<String, Supplier<String>> EXAMPLES =
      Map.ofEntries(
          Map.entry("status healthy", () -> new Demo(THREE).status()),
          Map.entry("status working", () -> new Demo(THREE).replace("demo-2").after(1).status()),
          Map.entry(
              "status restarting",
              () -> new Demo(THREE).edit(THREE + ", config: {maxTxnOps: 256}").after(4).status()),
          Map.entry(
              "status degraded", () -> new Demo(THREE).loseNodeOf("demo-3").after(90).status()),
          Map.entry(
              "status stalled", () -> new Demo(MANUAL).loseNodeOf("demo-3").after(720).status()),
          Map.entry(
              "status down",
              () -> new Demo(THREE).loseNodeOf("demo-2").loseNodeOf("demo-3").after(90).status()),
          Map.entry(
              "status window", () -> new Demo(THREE + WINDOW).outdatePods().after(1).status()),
          Map.entry(
              "plan window",
              () ->
                  new Demo("replicas: 1, version: 0.2.0" + WINDOW)
                      .plan("replicas: 1, version: 0.3.0" + WINDOW)),
          Map.entry("restore", RestoreViewTest::example),
          Map.entry("plan grow", () -> new Demo(THREE).plan("replicas: 5, version: 0.2.0")),
          Map.entry("plan upgrade", () -> new Demo(THREE).plan("replicas: 3, version: 0.3.0")),
          Map.entry("plan move", () -> new Demo(THREE).planNewPool()),
          Map.entry("plan shrink", () -> new Demo(THREE).plan("replicas: 1, version: 0.2.0")),
          Map.entry(
              "plan repair first",
              () ->
                  new Demo(THREE)
                      .loseNodeOf("demo-3")
                      .after(60)
                      .plan("replicas: 4, version: 0.2.0")),
          Map.entry(
              "plan no quorum",
              () ->
                  new Demo(THREE)
                      .loseNodeOf("demo-2")
                      .loseNodeOf("demo-3")
                      .after(90)
                      .plan("replicas: 1, version: 0.2.0")));

  @Test
  void page_showsWhatThePluginPrints() throws IOException {
    Path page = ProjectRoot.find().resolve("docs/run/kubectl.md");
    String text = Files.readString(page);
    assertThat(EXAMPLE.matcher(text).results().map(found -> found.group("name")))
        .containsExactlyInAnyOrderElementsOf(EXAMPLES.keySet());
    Golden.file(
        page,
        EXAMPLE
            .matcher(text)
            .replaceAll(found ->
                Matcher.quoteReplacement(
                    found.group(1)
                        + Objects.requireNonNull(EXAMPLES.get(found.group("name"))).get()
                        + "```")));
  }

  @Test
  void plan_namesTheClientsThatAreLockedOut() {
    assertThat(new Demo(THREE).plan(THREE + ", auth: {}"))
        .contains("Locked out: clients that do not log in as a user\n");
  }

  @Test
  void status_ofDataWithUndeclaredAuth_beginsWithTheRemedy() {
    var demo = new Demo(THREE);
    demo.accountWarnings = List.of(new Finding(Reason.UNDECLARED_AUTH, "why"));

    assertThat(demo.after(1).status())
        .containsPattern("^default/demo is Healthy: .* Next: add auth: \\{enabled: true}")
        .containsOnlyOnce("\nUndeclaredAuth: why\n");
  }

  @Test
  void restartOfTheOnlyMember_asksForNoRepair() {
    String one = "replicas: 1, version: 0.2.0";
    Demo demo = new Demo(THREE).edit(one).after(60);

    assertThat(demo.edit(one + ", config: {maxTxnOps: 256}").after(1).status())
        .contains("is Unavailable", "Next: wait for the restart to finish")
        .doesNotContain("kvorum recover");
  }

  /// A formed cluster of three.
  private static final class Demo {

    private final ClusterSimulation world = new ClusterSimulation(3, false);
    private final StoreCluster cluster;
    private ClusterSettings settings;
    private List<Finding> accountWarnings = List.of();

    Demo(String spec) {
      cluster = cluster(spec);
      settings = ClusterSettings.of(cluster, PodPolicy.DEFAULT);
      world.desired = settings.desired();
      world.provideVolumesOf(world.desired.volumeBytes());
      ForecastTest.carryOut(world);
      after(10);
    }

    private static StoreCluster cluster(String spec) {
      return Serialization.unmarshal(
          """
          metadata: {name: demo, namespace: default, generation: 1}
          spec: {%s}
          """
              .formatted(spec),
          StoreCluster.class);
    }

    Demo edit(String spec) {
      cluster.setSpec(cluster(spec).getSpec());
      settings = ClusterSettings.of(cluster, PodPolicy.DEFAULT);
      world.desired = settings.desired();
      return this;
    }

    Demo replace(String member) {
      world.ask(OperationType.REPLACE_MEMBER, member);
      return this;
    }

    Demo outdatePods() {
      world.outdatePods();
      return this;
    }

    Demo loseNodeOf(String member) {
      world.loseNodeOf(member);
      return this;
    }

    Demo after(int seconds) {
      for (Instant end = world.now.plusSeconds(seconds); world.now.isBefore(end); ) {
        Step step = report();
        world.perform(step);
        boolean rests = step instanceof Step.Wait || step instanceof Step.Done;
        world.tick(Duration.ofMillis(rests ? 1_000 : 10));
      }
      return this;
    }

    private Step report() {
      ObservedState observed = world.observe();
      Decision decision = Planner.next(world.desired, observed);
      var details = new HashMap<String, MemberDetails>();
      for (ObservedMember member : observed.members()) {
        if (member.pod() instanceof PodState.Present) {
          details.put(
              member.name(),
              new MemberDetails(
                  "node-" + (world.nodeOf(member.name()) + 1),
                  member.answers() ? settings.spec().version() : null,
                  0,
                  0,
                  Long.MAX_VALUE,
                  member.answers() ? 50_000_000 : 0,
                  null,
                  false,
                  member.createdAt()));
        }
      }
      var result = new StepResult(decision, new StepOutcome.Applied(), null, null, accountWarnings);
      cluster.setStatus(StatusBuilder.of(cluster, settings, observed, details, result));
      return decision.step();
    }

    String status() {

      return StatusView.of(cluster, world.unfinishedRequests()).text(world.now);
    }

    String plan(String edit) {
      StoreCluster edited = cluster(edit);
      return plan(edited, ClusterSettings.of(edited, PodPolicy.DEFAULT).desired());
    }

    String planNewPool() {
      new NodePool(world, false, _ -> {}).select("@new");
      return plan(
          cluster(THREE + ", podTemplate: {spec: {nodeSelector: {pool: new}}}"), world.desired);
    }

    private String plan(StoreCluster edited, DesiredState desired) {
      ObservedState observed = world.observe();
      Forecast forecast = Forecast.of(desired, observed);
      List<String> notes = PlanCommand.notesOnMoves(new Situation(desired, observed), forecast);
      return PlanView.of(cluster, edited, observed, forecast, notes).text();
    }
  }
}
