package io.kvorum.suite.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.Releases.Release;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.function.Executable;

/// The steps of [UpgradeStoryIT], in their order. A failure names its step.
final class UpgradeStory implements AutoCloseable {

  /// A restart or an election takes seconds, also on a busy machine.
  private static final Duration LONGEST_PAUSE = Duration.ofSeconds(30);

  /// A restore in place stops all members, and the client backs off meanwhile.
  private static final Duration LONGEST_RESTORE = Duration.ofMinutes(3);

  private final Release last;
  private final Release next;
  private final OperatorRelease operator;
  private final ProductionRelease orders;
  private final ParentRelease parent;
  private final SilentClusters silent;
  private final CheckoutApplication application;

  /// Installs the last release, and starts the application.
  UpgradeStory(
      Kubernetes shop, ParentRelease parent, SilentClusters silent, Release last, Release next)
      throws IOException {
    this.last = last;
    this.next = next;
    this.parent = parent;
    this.silent = silent;
    this.operator = new OperatorRelease(shop);
    this.orders = new ProductionRelease(shop, last, operator::applyCrds);
    step("install the last release", this::install);
    this.application = new CheckoutApplication(shop, orders);
  }

  void follow() {
    stepWithoutRestarts("upgrade the operator before its CRDs, and back up", this::upgradeOperator);
    stepUnderLoad("replace an old member", () -> orders.replaceFollower(last));
    step("restore old members in place", this::restore);
    stepWithoutRestarts("apply the CRDs, and upgrade the charts", this::upgradeCharts);
    stepUnderLoad("upgrade the members", this::upgradeMembers);
    stepUnderLoad("verify a backup of the new members", () -> orders.backUp("Verified"));
    stepUnderLoad("roll back the members", () -> changeVersion(next, last, List.of()));
    stepWithoutRestarts("roll back the operator, and back up", this::rollBackOperator);
    stepWithoutRestarts("upgrade the operator with its CRDs", this::upgradeOperatorAgain);
    step("create everything again from the old files", this::createAgain);
  }

  private void install() throws IOException {
    operator.install(last);
    parent.install(last);
    silent.createOpen();
    orders.install();
  }

  private void upgradeOperator() {
    operator.upgradeWithoutCrds(next);
    orders.backUp("Full");
    silent.assertOpenAndWarned();
  }

  private void restore() {
    int saved = application.writes();
    long revision = orders.backUp("Delta");
    application.assertServed(LONGEST_PAUSE);
    int unsaved = application.writes() - 1;
    orders.restore(revision);
    orders.awaitMembersOf(last);
    application.giveUpWritesSince(saved);
    application.assertServed(LONGEST_RESTORE);
    assertThat(application.hasWrite(unsaved)).as("a write after the backup is stored").isFalse();
  }

  private void upgradeCharts() throws IOException {
    operator.applyCrds();
    parent.upgrade(next);
    orders.upgradeChart(next);
    silent.createClosed(last);
  }

  /// The manual pins the feature level, which keeps the way back open.
  private void upgradeMembers() {
    String version = "--set=spec.version=" + next.version();
    String level = "--set=spec.config.maxFeatureLevel=" + orders.featureLevel();
    changeVersion(last, next, List.of(version, level));
  }

  /// A rolling update alone would send no snapshot, and have the other version lead only for a
  /// moment. So a closed maintenance window holds it back, while one member of the other version
  /// joins, which takes a snapshot, and then leads.
  private void changeVersion(Release from, Release to, List<String> edits) {
    orders.editOutsideWindow(to, edits);
    String newcomer = orders.replaceFollower(to);
    assertThat(orders.versions()).containsOnlyOnce(to.version()).contains(from.version());
    application.assertServed(LONGEST_PAUSE);
    orders.moveLeader(newcomer);
    application.assertServed(LONGEST_PAUSE);
    orders.edit(to, edits);
    orders.awaitMembersOf(to);
  }

  /// The old Job continues a chain that the new ones have written.
  private void rollBackOperator() {
    operator.rollBack(last);
    orders.awaitEndOfCrdWarning();
    orders.backUp("Delta");
    silent.assertClosedAndLeftAlone();
    silent.assertOpen();
  }

  private void upgradeOperatorAgain() {
    operator.upgrade(next);
    silent.assertClosedAndHealthy();
    silent.assertOpenAndWarned();
  }

  /// The new operator's Job restores the volume from which an old member starts.
  private void createAgain() throws IOException {
    application.stopWriting();
    Map<String, Kubernetes.Container> before = orders.containers();
    orders.backUp("Delta");
    assertThat(orders.containers()).as("the members' processes").isEqualTo(before);
    orders.loseNamespace();
    orders.assertPlainManifestsCanBeCreated();
    orders.install();
    application.assertNothingLost();
  }

  private void stepWithoutRestarts(String name, Executable work) {
    stepUnderLoad(
        name,
        () -> {
          Map<String, Kubernetes.Container> before = orders.containers();
          work.execute();
          orders.awaitMembersOf(last);
          assertThat(orders.containers()).as("the members' processes").isEqualTo(before);
        });
  }

  private void stepUnderLoad(String name, Executable work) {
    step(
        name,
        () -> {
          work.execute();
          application.assertServed(LONGEST_PAUSE);
        });
  }

  private void step(String name, Executable work) {
    long begin = System.nanoTime();
    try {
      work.execute();
    } catch (Throwable e) {
      throw new AssertionError(
          "the step \"%s\" failed: %s\n%s".formatted(name, e.getMessage(), orders.describe()), e);
    }
    System.out.printf("%s: %d s%n", name, Duration.ofNanos(System.nanoTime() - begin).toSeconds());
  }

  @Override
  public void close() {
    application.close();
  }
}
