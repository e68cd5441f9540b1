package io.kvorum.node.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.node.backup.ArchiveFixture.Run;
import io.kvorum.node.backup.catalog.Ancestry;
import io.kvorum.node.backup.catalog.ArchiveListing;
import io.kvorum.node.backup.catalog.ArchiveWriter;
import io.kvorum.node.backup.catalog.BackupManifest;
import io.kvorum.node.backup.catalog.BackupName;
import io.kvorum.node.backup.catalog.ClusterDirectory;
import io.kvorum.node.backup.catalog.NewerBackups;
import io.kvorum.node.backup.catalog.Timeline;
import io.kvorum.node.backup.destination.DestinationException;
import io.kvorum.node.backup.restore.RestorePoint;
import io.kvorum.node.backup.restore.Retrieval;
import io.kvorum.node.backup.retention.Pruner;
import io.kvorum.node.backup.retention.RetentionPolicy;
import io.kvorum.node.backup.save.BackupOutcome;
import io.kvorum.node.backup.save.BackupRequest;
import io.kvorum.testkit.Effort;
import io.kvorum.testkit.Seeds;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.random.RandomGenerator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Several clusters on one destination: the cases of docs/run/forks.md, with real backups.
@Tag("slow")
final class AncestryTest {
  private static final RetentionPolicy LAST_THREE =
      new RetentionPolicy(3, Duration.ZERO, 0, 0, 0, 0);

  @TempDir private Path directory;
  private ArchiveFixture fixture;
  private Cluster production;
  private int serial;

  /// A StoreCluster and its schedule.
  private final class Cluster {
    final ModelStore store = new ModelStore(() -> fixture.now);
    String uid = "uid" + serial++;
    final List<String> ancestors = new ArrayList<>();
    String site = "site of " + uid;
    ArchiveWriter.Purpose purpose = ArchiveWriter.Purpose.PRODUCTION;
    String owner = "nightly";
    List<String> superseded = List.of();
    String by = "";
    long holdBytes;

    Cluster(String id) {
      store.clusterId = id;
    }

    /// The same manifests on a copy of the volumes.
    Cluster cloned() {
      var clone = new Cluster(store.clusterId);
      clone.store.startFrom(store);
      clone.superseded = superseded;
      clone.by = by;
      return clone;
    }

    /// The same manifests on the newest backup.
    Cluster restored(String id) {
      Timeline source = new ArchiveListing(fixture.destination).find(store.clusterId).timeline();
      Cluster copy = cloned();
      copy.store.clusterId = id;
      copy.ancestors.add(
          source.id()
              + "/"
              + source.sequence()
              + "/"
              + source.revision()
              + "/"
              + source.revision());
      copy.ancestors.add(source.location());
      return copy;
    }

    /// Has the name of production, in its namespace and Kubernetes.
    Cluster atHome() {
      site = production.site;
      return this;
    }

    void restoreInPlace(String id, long revision) {
      ancestors.add(store.clusterId);
      store.clusterId = id;
      store.forkAt(revision);
    }

    void write() {
      store.write(List.of("k"), "v" + serial++, 0);
    }

    void live(int weeks) {
      for (int week = 0; week < weeks; week++) {
        fixture.now = fixture.now.plus(Duration.ofDays(7));
        write();
        save(Run.FULL);
      }
    }

    BackupOutcome save(Run run) {
      var writer = new ArchiveWriter(uid, site, purpose, ancestors, superseded, by);
      return fixture.run(
          run,
          new BackupRequest(
              new BackupManifest.Labels(owner, ""), writer, false, holdBytes, 1_000, LAST_THREE),
          store);
    }

    void supersede(String other, String own) {
      superseded = List.of(new ArchiveListing(fixture.destination).find(other).timeline().end());
      by = own;
    }
  }

  @BeforeEach
  void saveProduction() {
    fixture = new ArchiveFixture(directory);
    production = new Cluster("a");
    production.live(3);
  }

  @Test
  void oldVolumes_areOutdated_ifTheyAreBehindOrSucceeded() {
    Ancestry before = new ArchiveListing(fixture.destination).ancestry();
    long revision = before.candidates().getFirst().revision();
    assertThat(NewerBackups.than(before, "a", revision, false)).isEmpty();
    assertThat(NewerBackups.than(before, "a", revision - 1, true)).hasSize(1);
    // One store began empty beside these backups, and the other is a copy with its own archive.
    assertThat(NewerBackups.than(before, "e", revision + 1, false)).hasSize(1);
    assertThat(NewerBackups.than(before, "c", revision - 1, true)).isEmpty();

    production.restored("b").atHome().live(1);
    Ancestry after = new ArchiveListing(fixture.destination).ancestry();
    assertThat(NewerBackups.than(after, "a", revision, true))
        .map(Timeline::clusterId)
        .containsExactly("b");
  }

  @Test
  void volumesOfADrill_areComparedWithItsOwnBackups() {
    Cluster drill = production.restored("d");
    drill.purpose = ArchiveWriter.Purpose.DRILL;
    drill.live(1);
    Ancestry all = new ArchiveListing(fixture.destination).ancestry();
    assertThat(NewerBackups.than(all, "d", drill.store.revision(), true)).isEmpty();
    assertThat(NewerBackups.than(all, "d", drill.store.revision() - 1, true))
        .map(Timeline::clusterId)
        .containsExactly("d");
  }

  /// The operator's worlds only model how a store proves its past. Here the real code does it.
  @Test
  void ordinaryEvents_neverFork_andTheNewestDataIsRestored() {
    Seeds.forEach(
        Effort.choose(5, 30),
        random -> {
          fixture = new ArchiveFixture(directory);
          production = new Cluster("a");
          production.store.isEtcd = random.nextInt(4) == 0;
          production.holdBytes = random.nextInt(2);
          production.live(1);
          var story = new ArrayList<>(List.of(production.store.isEtcd ? "etcd" : "Kvorum"));
          for (int step = 0; step < 8; step++) {
            for (int left = random.nextInt(4); left > 0; left--) {
              story.add(changeStore(random));
            }
            saveAndRestore(random, story);
            if (random.nextBoolean()) {
              story.add(copyStore(random));
            }
          }
        });
  }

  private String changeStore(RandomGenerator random) {
    ModelStore store = production.store;
    return switch (random.nextInt(6)) {
      case 0 -> {
        store.authRevision++;
        yield "a new password";
      }
      case 1 -> {
        store.elect();
        yield "a restart";
      }
      case 2 -> {
        store.compactRevision = store.revision();
        yield "a compaction";
      }
      case 3 -> {
        store.compactRevision = store.revision() + 10_000_000_000L;
        store.heldFrom = 0;
        yield "a promotion";
      }
      default -> {
        production.write();
        production.write();
        yield "two puts";
      }
    };
  }

  /// The newest backup has all of production's data when this begins.
  private String copyStore(RandomGenerator random) {
    return switch (random.nextInt(4)) {
      case 0 -> {
        replaceProduction(production.cloned());
        yield "applied again";
      }
      case 1 -> {
        replaceProduction(restoredWithNewId());
        yield "a disaster";
      }
      case 2 -> {
        drill(random, ArchiveWriter.Purpose.DRILL);
        yield "a declared drill";
      }
      default -> {
        drill(random, ArchiveWriter.Purpose.UNSTATED);
        followAdvice(production.save(Run.DELTA));
        yield "an undeclared drill";
      }
    };
  }

  /// A person copies the values that production's schedule offers for a forgotten drill.
  private void followAdvice(BackupOutcome outcome) {
    assertThat(outcome.fork()).isEmpty();
    Matcher advice =
        Pattern.compile("a restore will ask.*--supersede=(\\S+) --supersede-by=([\\w-]+)")
            .matcher(String.join(" ", outcome.warnings()));
    boolean isAdvised = advice.find();
    assertThat(outcome.otherTimelines()).isEqualTo(isAdvised);
    if (isAdvised) {
      production.superseded = List.of(advice.group(1).split(",", -1));
      production.by = advice.group(2);
    }
  }

  private Cluster restoredWithNewId() {
    Cluster copy = production.restored(Integer.toHexString(0x100 + serial++));
    copy.store.heldFrom = 0;
    copy.store.restoreWithTheSameId();
    return copy;
  }

  private void replaceProduction(Cluster successor) {
    successor.holdBytes = production.holdBytes;
    production = successor.atHome();
    assertThat(production.save(Run.FULL).fork()).isEmpty();
  }

  private void drill(RandomGenerator random, ArchiveWriter.Purpose purpose) {
    Cluster drill = restoredWithNewId();
    drill.purpose = purpose;
    for (int left = random.nextInt(1, 4); left > 0; left--) {
      if (random.nextBoolean()) {
        drill.write();
      }
      drill.save(Run.FULL);
      if (random.nextBoolean()) {
        production.write();
        assertThat(production.save(Run.DELTA).fork()).isEmpty();
      }
    }
  }

  private void saveAndRestore(RandomGenerator random, List<String> story) {
    fixture.now = fixture.now.plus(Duration.ofHours(1));
    Run run = List.of(Run.values()).get(random.nextInt(3));
    story.add(run.name());
    BackupOutcome saved = production.save(run);
    assertThat(saved.fork()).as("%s", story).isEmpty();
    assertThat(candidates()).as("%s", story).containsExactly(saved.timeline());
    fixture.timeline = newest("");
    ModelState restored = fixture.restore(new RestorePoint.Newest(), "").state();
    ModelState live = production.store.state();
    assertThat(restored.keysAt(live.revision()))
        .as("%s", story)
        .isEqualTo(live.keysAt(live.revision()));
    assertThat(restored.authRevision()).as("%s", story).isEqualTo(live.authRevision());
  }

  @ParameterizedTest
  @EnumSource(Run.class)
  void newPasswordAndARestart_areNoFork(Run run) {
    production.store.users.add("alice");
    production.store.authRevision++;
    production.save(Run.DELTA);
    production.store.authRevision++;
    production.store.elect();

    assertThat(production.save(run).fork()).isEmpty();
    assertThat(newest("")).isEqualTo("a-1");
  }

  @ParameterizedTest(name = "etcd: {0}")
  @ValueSource(booleans = {false, true})
  void compactionAndARestart_areNoFork(boolean etcd) {
    production.store.isEtcd = etcd;
    writeAndCompact();
    production.store.elect();

    assertThat(production.save(Run.FULL).timeline()).isEqualTo("a-1");
  }

  @ParameterizedTest
  @EnumSource(Run.class)
  void oldCluster_thatIdlesOn_neverDisplacesTheMovedOne(Run run) {
    production.restored("b").live(1);

    for (int turn = 0; turn < 3; turn++) {
      production.save(run);
      assertThatThrownBy(() -> newest(""))
          .hasMessageContainingAll("choose a timeline", "a-1 (", "b-1 (", "copied from a-1");
    }
  }

  @ParameterizedTest
  @EnumSource(Run.class)
  void confirmedMove_holds_untilTheOldClusterIsWrittenTo(Run run) {
    Cluster moved = production.restored("b");
    moved.live(1);
    moved.supersede("a-1", "b-1");
    moved.save(Run.DELTA);

    production.save(run);
    assertThat(candidates()).containsExactly("b-1");
    assertThat(moved.save(Run.DELTA).fork()).isEmpty();

    production.store.authRevision++;
    production.save(run);
    production.save(run);
    assertThat(candidates()).containsExactly("a-1", "b-1");
  }

  @Test
  void drill_deletesNothing_andOnlyItIsForked() {
    Cluster drill = production.restored("d");
    drill.live(12);

    assertThat(backups("a-1")).hasSize(3);
    assertThat(drill.save(Run.DELTA).fork())
        .contains("the newest may be a-1")
        .endsWith("--supersede=a-1/3/4 --supersede-by=d-1");
    assertThatThrownBy(() -> newest(""))
        .hasMessageContainingAll("a-1 (revision 4", "d-1 (revision 16", "copied from a-1");
    assertThat(production.save(Run.DELTA).fork()).isEmpty();
  }

  /// Production cannot tell a drill from its own successor, so its advice must cost no backup.
  @ParameterizedTest
  @ValueSource(strings = {"restored", "cloned", "old volumes"})
  void forgottenDrill_makesARestoreAsk_untilProductionSupersedesIt_andIsNeverPruned(String how) {
    Cluster drill = how.equals("restored") ? production.restored("d") : production.cloned();
    if (how.equals("old volumes")) {
      drill.store.forkAt(2);
    }
    drill.live(1);
    String copy = drill.save(Run.FULL).timeline();
    List<BackupName> saved = backups(copy);
    production.live(3);
    assertThat(candidates()).containsExactly("a-1", copy);

    followAdvice(production.save(Run.DELTA));
    assertThat(production.save(Run.DELTA).warnings()).isEmpty();
    assertThat(newest("")).isEqualTo("a-1");
    production.live(12);
    Cluster successor = production.restored("b").atHome();
    successor.live(12);
    assertThat(newest("")).as("after a disaster").isEqualTo("b-1");
    assertThat(successor.save(Run.DELTA).warnings()).isEmpty();
    assertThat(backups(copy)).isEqualTo(saved);

    drill.live(1);
    assertThat(candidates()).containsExactlyInAnyOrder("b-1", copy);
  }

  /// Production is lost, and never saved after the move.
  @ParameterizedTest(name = "the drill's ID: {0}")
  @ValueSource(strings = {"b", "d"})
  void copyThatIsPassedOver_hidesNoBranch(String id) {
    Cluster drill = production.restored(id);
    drill.save(Run.FULL);
    drill.restored("c").live(1);

    drill.save(Run.DELTA);

    assertThat(candidates()).containsExactly("a-1", "c-1");
  }

  @ParameterizedTest(name = "before its first backup: {0}")
  @ValueSource(booleans = {false, true})
  void copyThatChangedOnlyKeysOfV2_isNotPassedOver(boolean atOnce) {
    Cluster copy = production.restored("d");
    if (!atOnce) {
      copy.save(Run.FULL);
    }
    copy.store.v2Index++;
    copy.save(Run.DELTA);

    assertThat(candidates()).containsExactly("a-1", "d-1");
  }

  @Test
  void restoreOfAnOlderPointAtHome_leavesTheLaterWritesACandidate() {
    Cluster copy = production.cloned().atHome();
    copy.store.clusterId = "b";
    copy.store.forkAt(3);
    copy.ancestors.add("a-1/2/3/3");
    copy.live(12);

    assertThat(candidates()).containsExactly("a-1", "b-1");
    assertThat(backups("a-1")).hasSize(3);
  }

  @ParameterizedTest(name = "{0}, revision {1}")
  @CsvSource({"FULL,1", "DELTA,1", "VERIFY,1", "FULL,1000000001"})
  void emptyStore_neverCountsAgainstRealBackups(Run run, long revision) {
    List<BackupName> before = backups("a-1");
    Cluster empty = new Cluster("e").atHome();
    empty.store.compactRevision = revision == 1 ? -1 : revision;
    empty.save(Run.FULL);
    empty.store.users.add("kvorum-operator");
    empty.store.authRevision++;

    BackupOutcome outcome = empty.save(run);

    assertThat(outcome.fork())
        .contains("no client has written", "a-1 (revision 4")
        .doesNotContain("supersede");
    assertThat(outcome.warnings()).isEmpty();
    assertThat(newest("")).isEqualTo("a-1");
    assertThat(production.save(Run.DELTA).fork()).isEmpty();

    empty.supersede("a-1", "e-1");
    for (int week = 0; week < 12; week++) {
      fixture.now = fixture.now.plus(Duration.ofDays(7));
      empty.save(Run.FULL);
    }
    assertThat(newest("")).isEqualTo("a-1");
    assertThat(backups("a-1")).isEqualTo(before);
  }

  @Test
  void archiveOfEmptyStores_hasNoData_butRestoresThemByName() {
    fixture.destination.objects.clear();
    var empty = new Cluster("e");
    assertThat(empty.save(Run.FULL).fork()).isEmpty();

    assertThatThrownBy(() -> newest("")).hasMessageContainingAll("no client", "e-1 (");
    assertThat(newest("e")).isEqualTo("e-1");
    assertThat(new ArchiveListing(fixture.destination).find("").backups()).as("listed").hasSize(1);
    assertThat(new ArchiveListing(fixture.destination).hasNoData()).isTrue();

    empty.store.v2Index++;
    empty.save(Run.DELTA);
    assertThat(newest("")).isEqualTo("e-1");
    assertThat(new ArchiveListing(fixture.destination).hasNoData()).isFalse();
  }

  @ParameterizedTest
  @EnumSource(Run.class)
  void storeWithoutKeys_isNotEmpty_ifItHasAUserThatNoOperatorManages(Run run) {
    fixture.destination.objects.clear();
    var store = new Cluster("e");
    store.save(Run.FULL);
    store.store.users.add("alice");
    store.store.authRevision++;
    store.save(run);

    assertThat(new ArchiveListing(fixture.destination).hasNoData()).isFalse();
    assertThat(newest("")).isEqualTo("e-1");
  }

  /// An empty start would begin at revision 1, and a watch that resumes would miss writes.
  @Test
  void storeWithoutKeys_isNotEmpty_ifTheirDeletionIsCompacted() {
    fixture.destination.objects.clear();
    var emptied = new Cluster("e");
    emptied.store.compactRevision = 5_000;
    emptied.save(Run.FULL);

    assertThat(new ArchiveListing(fixture.destination).hasNoData()).isFalse();
    assertThat(newest("")).isEqualTo("e-1");
  }

  @Test
  void storeWithoutKeys_isNotEmpty_ifAPersonHasTakenItBackThere() {
    production.restoreInPlace("b", 1);
    production.save(Run.FULL);

    assertThat(newest("")).isEqualTo("b-1");
  }

  @Test
  void storeThatBeganEmpty_isAFork_onceAClientWrites() {
    Cluster empty = new Cluster("e").atHome();
    empty.owner = "renamed";
    empty.save(Run.FULL);
    empty.write();

    assertThat(empty.save(Run.DELTA).fork()).contains("the newest may be a-1");
    assertThat(candidates()).containsExactly("a-1", "e-1");
  }

  @Test
  void restoreInPlace_ofAStoreThatBeganEmpty_bringsTheRealData_orAsks() {
    Cluster empty = new Cluster("e").atHome();
    empty.save(Run.FULL);
    assertThat(inPlace("e", OptionalLong.empty())).isEqualTo("a-1");
    assertThatThrownBy(() -> inPlace("e", OptionalLong.of(1))).hasMessageContaining("a-1 (");
    assertThat(inPlace("a", OptionalLong.empty())).isEqualTo("a-1");

    empty.write();
    empty.write();
    empty.save(Run.DELTA);
    for (OptionalLong newest : List.of(OptionalLong.empty(), OptionalLong.of(3))) {
      assertThatThrownBy(() -> inPlace("e", newest))
          .hasMessageContainingAll("choose a timeline", "a-1 (", "e-1 (");
    }
    assertThat(inPlace("e", OptionalLong.of(2))).as("a named point").isEqualTo("e-1");
  }

  @Test
  void restoreInPlace_ofAnEmptyStore_takesNeitherItsOwnBackupNorAStrangers() {
    var empty = new Cluster("e");
    empty.owner = "other";
    assertThat(empty.save(Run.FULL).warnings())
        .singleElement()
        .asString()
        .contains("no client", "a-1 (");
    assertThat(empty.save(Run.DELTA).otherTimelines()).isTrue();
    assertThatThrownBy(() -> inPlace("e", OptionalLong.empty()))
        .hasMessageContainingAll("choose a timeline", "a-1 (");

    fixture.destination.objects.keySet().removeIf(name -> name.startsWith("a/"));
    assertThatThrownBy(() -> inPlace("e", OptionalLong.of(1))).hasMessageContaining("no client");
  }

  private String inPlace(String clusterId, OptionalLong revision) {
    return new ArchiveListing(fixture.destination).findInPlace(clusterId, revision).timeline().id();
  }

  @Test
  void reimportOfAnOlderState_isAFork() {
    production.restoreInPlace("b", 2);
    production.ancestors.set(0, "a/reimported");
    production.live(5);

    assertThat(candidates()).containsExactly("a-1", "b-1");
  }

  @Test
  void declaredDrill_raisesTheBumpOnlyOfItsOwnRestore() {
    Cluster drill = production.restored("d");
    drill.purpose = ArchiveWriter.Purpose.DRILL;
    drill.live(2);
    var listing = new ArchiveListing(fixture.destination);

    assertThat(listing.highestRevision("")).isEqualTo(production.store.revision());
    assertThat(listing.highestRevision("d")).isEqualTo(drill.store.revision());
    assertThat(listing.highestRevision("d-1")).isEqualTo(drill.store.revision());
  }

  @Test
  void confirmedMove_isNeverDisplacedByItsOriginal() {
    Cluster moved = production.restored("b");
    moved.live(1);
    moved.supersede("a-1", "b-1");
    moved.save(Run.DELTA);

    production.live(3);

    assertThat(production.save(Run.DELTA).fork()).contains("the newest may be b-1");
    assertThat(candidates()).containsExactly("a-1", "b-1");
  }

  @ParameterizedTest(name = "at home: {0}")
  @ValueSource(booleans = {false, true})
  void declaredDrill_neverCounts(boolean atHome) {
    Cluster drill = production.restored("d");
    drill.site = atHome ? production.site : drill.site;
    drill.purpose = ArchiveWriter.Purpose.DRILL;
    drill.live(2);
    drill.purpose = ArchiveWriter.Purpose.UNSTATED;

    assertThat(drill.save(Run.FULL).fork()).isEmpty();
    assertThat(newest("")).isEqualTo("a-1");
    assertThat(doubts("")).isEmpty();
    assertThat(newest("d-1")).isEqualTo("d-1");

    fixture.destination.objects.keySet().removeIf(name -> name.startsWith("a/"));
    assertThatThrownBy(() -> newest("")).hasMessageContainingAll("only drills", "d-1");
  }

  @Test
  void declarationOfADrill_canBeTakenBack() {
    production.purpose = ArchiveWriter.Purpose.DRILL;
    production.save(Run.DELTA);
    assertThat(candidates()).isEmpty();

    production.purpose = ArchiveWriter.Purpose.PRODUCTION;
    production.save(Run.DELTA);
    assertThat(candidates()).containsExactly("a-1");
  }

  @Test
  void recordsOfParents_outlastTheirBackups() {
    Cluster second = production.restored("b").atHome();
    second.live(1);
    second.restored("c").atHome().live(1);

    new Pruner(new ArchiveListing(fixture.destination).find("b")).deleteAll("");

    assertThat(candidates()).containsExactly("c-1");
  }

  @Test
  void parentOfAFailedRun_doesNotVouchForOldVolumes() {
    Cluster adopted = production.cloned().atHome();
    fixture.destination.maxObjects = fixture.destination.objects.size() + 2;
    assertThatThrownBy(() -> adopted.save(Run.FULL)).hasMessage("full");
    fixture.destination.maxObjects = Integer.MAX_VALUE;

    adopted.store.forkAt(3);

    assertThat(adopted.save(Run.FULL).fork()).contains("the newest may be a-1");
  }

  @ParameterizedTest
  @EnumSource(Run.class)
  void volumesThatAreExchangedDuringARun_saveNothing(Run run) {
    List<BackupName> before = backups("a-1");
    var calls = new AtomicInteger();
    production.store.atCall =
        () -> {
          if (calls.incrementAndGet() == 2) {
            production.store.forkAt(3);
            IntStream.range(0, 3).forEach(_ -> production.write());
          }
        };

    assertThatThrownBy(() -> production.save(run)).hasMessageContaining("older data");
    assertThat(backups("a-1")).isEqualTo(before);
  }

  @ParameterizedTest(name = "writer: \"{0}\"")
  @CsvSource({"'',a-1", "uid,a-2"})
  void restoreWithTheSameClusterId_continuesOnlyATimelineWithoutAWriter(
      String uid, String timeline) {
    fixture.destination.objects.clear();
    production.uid = uid;
    production.live(1);

    production.store.restoreWithTheSameId();
    production.write();

    assertThat(production.save(Run.DELTA).timeline()).isEqualTo(timeline);
  }

  @Test
  void drill_isNotTheNewest_whileProductionIsSilent() {
    production.restored("d").live(1);
    assertThat(candidates()).containsExactly("a-1", "d-1");
  }

  @Test
  void drill_doesNotStandForADeletedOriginal() {
    Cluster second = production.restored("b").atHome();
    Cluster drill = production.restored("d");
    second.save(Run.FULL);
    drill.live(1);
    fixture.destination.objects.keySet().removeIf(name -> name.startsWith("a/"));
    assertThat(candidates()).containsExactly("b-1", "d-1");
  }

  @Test
  void supersedeThatIsLeftInTheSpec_sparesLaterBackups() {
    Cluster drill = production.restored("d");
    drill.live(1);
    production.supersede("d-1", "a-1");
    assertThat(production.save(Run.DELTA).fork()).isEmpty();
    drill.live(3);
    assertThat(candidates()).containsExactly("a-1", "d-1");
    production.live(12);

    assertThat(backups("d-1")).hasSize(3);
  }

  @Test
  void drillWithoutWrites_isPassedOver_alsoAfterADisaster() {
    Cluster drill = production.restored("d");
    drill.save(Run.VERIFY);
    assertThat(production.save(Run.DELTA).fork()).isEmpty();
    assertThat(drill.save(Run.DELTA).fork()).contains("the newest may be a-1");
    assertThat(candidates()).containsExactly("a-1");

    production.restored("b").atHome().save(Run.FULL);
    assertThat(candidates()).containsExactly("b-1");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void copyElsewhere_isRestoredOnlyByName(boolean cloned) {
    Cluster drill = cloned ? production.cloned() : production.restored("d");
    String wanted = cloned ? "a" : "";
    String copy = drill.save(Run.FULL).timeline();
    assertThat(candidates()).isEqualTo(cloned ? List.of("a-1", copy) : List.of("a-1"));

    drill.live(1);
    assertThatThrownBy(() -> newest(wanted)).hasMessageContainingAll("a-1 (", copy);
    assertThat(newest(copy)).isEqualTo(copy);
  }

  @Test
  void copyThatChangedOnlyAccounts_isNotPassedOver() {
    Cluster copy = production.restored("d");
    copy.save(Run.FULL);
    copy.store.authRevision++;
    copy.save(Run.DELTA);
    copy.save(Run.VERIFY);

    assertThat(candidates()).containsExactly("a-1", "d-1");
    assertThat(copy.save(Run.DELTA).unchanged()).isTrue();
  }

  @ParameterizedTest(name = "etcd: {0}, applied again: {1}, {2}")
  @CsvSource({
    "false,false,DELTA",
    "false,false,FULL",
    "false,true,FULL",
    "true,false,FULL",
    "true,true,FULL"
  })
  void oldVolumes_thatLackOnlyAChangeOfAccounts_areAFork(
      boolean etcd, boolean appliedAgain, Run run) {
    production.store.isEtcd = etcd;
    production.store.authRevision = 5;
    production.save(Run.VERIFY);
    assertThat(production.save(run).timeline()).isEqualTo("a-1");
    production.store.authRevision = 4;
    Cluster stale = appliedAgain ? production.cloned().atHome() : production;

    assertThat(stale.save(run).fork()).contains("the newest may be a-1");
  }

  @ParameterizedTest(name = "etcd: {0}, {1}, changes of accounts: {2}")
  @CsvSource({"false,DELTA,1", "false,FULL,1", "true,FULL,1", "false,DELTA,2", "false,FULL,2"})
  void oldVolumes_withOtherAccounts_areAFork(boolean etcd, Run run, int changes) {
    production.store.isEtcd = etcd;
    Cluster stale = production.cloned().atHome();
    stale.uid = production.uid;
    production.store.users.add("alice");
    production.store.authRevision++;
    assertThat(production.save(run).timeline()).isEqualTo("a-1");

    stale.store.users.add("bob");
    stale.store.authRevision += changes;

    assertThat(stale.save(run).fork()).contains("the newest may be a-1");
  }

  @ParameterizedTest(name = "old volumes: {0}, {1}")
  @CsvSource({"true,DELTA,a-2", "true,FULL,a-2", "false,DELTA,a-1", "false,FULL,a-1"})
  void equalLastChange_isNoProof(boolean old, Run run, String timeline) {
    production.holdBytes = 1;
    production.store.write(List.of("k"), "same", 0);
    production.save(Run.DELTA);
    if (old) {
      production.store.forkAt(3);
      production.store.write(List.of("other"), "v", 0);
      production.store.write(List.of("k"), "same", 0);
    }
    production.store.compactRevision = 5;

    assertThat(production.save(run).timeline()).isEqualTo(timeline);
  }

  @ParameterizedTest
  @EnumSource(Run.class)
  void oldVolumes_withAPutInPlaceOfACompactedDeletion_areAFork(Run run) {
    production.store.write(List.of("deleted", "leased"), "v", 0);
    production.store.write(List.of("deleted"), "", 0);
    production.store.write(List.of("leased"), "", 0);
    production.store.compactRevision = 7;
    String saved = production.save(Run.FULL).timeline();
    production.store.forkAt(5);
    production.store.compactRevision = -1;
    production.store.write(List.of("other"), "v", 0);
    production.store.write(List.of("leased"), "", 0);

    assertThat(production.save(run).timeline()).isNotEqualTo(saved);
  }

  @Test
  void hashFromBeforeTheCompaction_isNoMismatch() {
    production.store.isEtcd = true;
    production.store.compactRevision = production.store.revision();
    production.store.cachedHashes = 1;

    assertThat(production.save(Run.VERIFY).backup().verification()).isNotNull();
  }

  @ParameterizedTest(name = "{0}, compacted at {1}")
  @CsvSource({"DELTA,-1", "FULL,-1", "DELTA,7", "FULL,7"})
  void oldVolumes_onWhichTheSameLargeLeaseExpires_areAFork(Run run, long compacted) {
    List<String> leased = IntStream.range(0, 16).mapToObj(i -> "leased" + i).toList();
    production.store.write(leased, "v", 0);
    production.write();
    production.save(run);
    production.store.write(leased, "", 0);
    production.save(run);
    assertThat(production.save(run).fork()).isEmpty();
    production.store.forkAt(5);
    production.store.write(List.of("k"), "", 0);
    production.store.write(leased, "", 0);
    production.store.compactRevision = compacted;

    assertThat(production.save(run).fork()).contains("the newest may be a-1");
  }

  @ParameterizedTest(name = "{0}, overwritten: {1}")
  @CsvSource({"DELTA,false", "FULL,false", "DELTA,true", "FULL,true"})
  void oldVolumes_thatDeletedAnotherKey_areAFork(Run run, boolean overwritten) {
    List<String> leased = IntStream.range(0, 16).mapToObj(i -> "leased" + i).toList();
    production.store.write(List.of("x", "y"), "v", 0);
    production.store.write(leased, "v", 0);
    production.write();
    production.store.write(List.of("x"), "", 0);
    production.store.write(leased, "", 0);
    assertThat(production.save(run).fork()).isEmpty();
    production.store.forkAt(7);
    production.store.write(List.of("y"), "", 0);
    production.store.write(leased, "", 0);
    if (overwritten) {
      production.store.heldFrom = 4;
      production.store.write(List.of("x", "y"), "later", 0);
    }
    production.store.compactRevision = production.store.revision();

    assertThat(production.save(run).fork()).contains("the newest may be a-1");
  }

  @ParameterizedTest(name = "later writes: {0}")
  @ValueSource(ints = {0, 1, 14})
  void marks_thatTheirOwnRevisionReplaced_mayBeCompacted(int later) {
    production.store.isEtcd = true;
    production.store.write(List.of("k", "k"), "v", 0);
    IntStream.range(0, later).forEach(_ -> production.write());
    production.save(Run.DELTA);
    production.store.history.removeIf(change -> change.revision() == 5 && change.position() == 0);
    production.store.compactRevision = 5;
    production.write();

    assertThat(production.save(Run.DELTA).timeline()).isEqualTo("a-1");
  }

  /// Older releases of etcd drop a deletion at the compact revision.
  @ParameterizedTest(name = "compacted at {0}")
  @ValueSource(longs = {-1, 6})
  void marks_thatLackTheLastDeletion_proveNoOtherChangeInItsPlace(long compactRevision) {
    production.store.isEtcd = true;
    production.store.write(List.of("deleted"), "v", 0);
    production.save(Run.FULL);
    Cluster stale = production.cloned().atHome();
    production.store.history.removeLast();
    production.store.compactRevision = 6;
    production.save(Run.FULL);
    assertThat(production.save(Run.FULL).timeline()).isEqualTo("a-1");
    stale.store.write(List.of("other"), "v", 0);
    stale.store.compactRevision = compactRevision;

    assertThat(stale.save(Run.FULL).fork()).contains("the newest may be a-1");
  }

  /// The same lease expires on old volumes too.
  @ParameterizedTest(name = "backup compacted at {0}, old volumes at {1}")
  @CsvSource({"6,-1", "-1,4"})
  void marks_beforeAnEqualLastChange_areCompared(long backupCompacted, long staleCompacted) {
    production.store.isEtcd = true;
    production.store.write(List.of("saved"), "v", 0);
    production.store.write(List.of("k"), "", 0);
    production.save(Run.DELTA);
    production.store.compactRevision = backupCompacted;
    production.save(Run.DELTA);
    production.store.forkAt(4);
    production.store.compactRevision = staleCompacted;
    production.store.write(List.of("other"), "v", 0);
    production.store.write(List.of("k"), "", 0);
    production.write();

    assertThat(production.save(Run.DELTA).fork()).contains("the newest may be a-1");
  }

  @Test
  void oldVolumes_thatCompactedTheSavedRevision_areKnownByAKeyThatIsLeft() {
    production.store.isEtcd = true;
    production.store.forkAt(2);
    IntStream.range(0, 5).forEach(i -> production.store.write(List.of("k" + i), "v", 0));
    production.store.compactRevision = production.store.revision();

    assertThat(production.save(Run.DELTA).fork()).contains("the newest may be a-1");
  }

  @ParameterizedTest(name = "{0}, forked: {1}")
  @CsvSource({"FULL,false", "DELTA,false", "VERIFY,false", "FULL,true"})
  void backupWithoutAWriter_isRejected_ifTheClusterHasOne(Run run, boolean forked) {
    if (forked) {
      production.cloned().live(1);
    }
    Map<String, byte[]> before = Map.copyOf(fixture.destination.objects);
    Cluster byHand = production.cloned();
    byHand.uid = "";
    byHand.write();

    assertThatThrownBy(() -> byHand.save(run)).hasMessageContainingAll("a-1", "--writer");
    assertThat(fixture.destination.objects).isEqualTo(before);

    byHand.store.clusterId = "e";
    assertThat(byHand.save(run).timeline()).isEqualTo("e-1");
  }

  @ParameterizedTest
  @CsvSource({"'',uid", "uid,''"})
  void firstBackups_withAndWithoutAWriter_shareNoTimeline(String slow, String fast) {
    fixture.destination.objects.clear();
    var listing = new ArchiveListing(fixture.destination);
    Timeline own = listing.ancestry().current("a", new ArchiveWriter(slow));
    production.uid = fast;
    production.save(Run.FULL);

    assertThatThrownBy(() -> listing.open(own, ArchiveWriter.Purpose.UNSTATED, List.of()))
        .hasMessageContaining("a/writer");
  }

  @ParameterizedTest(name = "old volumes: {0}")
  @CsvSource({"false,9", "true,4"})
  void survivor_becomesTheNewest_onlyWithProof(boolean old, long newest) {
    if (old) {
      production.store.forkAt(2);
    }
    IntStream.range(0, 5).forEach(_ -> production.write());
    production.store.compactRevision = old ? production.store.revision() : -1;
    saveSurvivor();

    assertThat(backups("a-1")).hasSize(4);
    assertThat(fixture.restore(new RestorePoint.Newest(), "").state().revision()).isEqualTo(newest);
  }

  @Test
  void survivor_doesNotHideDataWithoutAManifest() {
    fixture.destination.objects.remove("a/" + backups("a-1").getLast().manifestObject());
    production.store.forkAt(3);
    production.write();
    saveSurvivor();

    ArchiveFixture.Restored restored = fixture.restore(new RestorePoint.Newest(), "");

    assertThat(restored.state().revision()).isEqualTo(3);
    assertThat(restored.warnings()).anyMatch(text -> text.contains("has no manifest"));
  }

  @Test
  void survivorWithoutProof_isNamedByARestore() {
    production.store.isEtcd = true;
    writeAndCompact();
    saveSurvivor();

    assertThat(fixture.restore(new RestorePoint.Newest(), "").warnings())
        .anyMatch(text -> text.contains("-full-9-"));
  }

  @ParameterizedTest(name = "applied again: {0}")
  @ValueSource(booleans = {false, true})
  void survivorWithoutProof_isNotSucceededByOldVolumes(boolean appliedAgain) {
    production.store.isEtcd = true;
    Cluster stale = production.cloned().atHome();
    stale.uid = appliedAgain ? stale.uid : production.uid;
    writeAndCompact();
    saveSurvivor();

    assertThat(stale.save(Run.DELTA).fork()).contains("the newest may be a-1");
  }

  @Test
  void survivorWithoutProof_doesNotVouchForItsOwnVolume() {
    production.store.forkAt(3);
    production.write();
    saveSurvivor();

    assertThat(production.save(Run.FULL).fork()).contains("the newest may be a-1");
  }

  @ParameterizedTest(name = "at home: {0}")
  @CsvSource({"false,b,a-1", "true,a,b-1"})
  void forkThatALostManifestHides_isNamedByARestore(boolean atHome, String hidden, String found) {
    Cluster copy = production.restored("b");
    copy.site = atHome ? production.site : copy.site;
    copy.save(Run.FULL);
    production.live(1);
    copy.live(1);
    assertThat(candidates()).hasSize(2);
    BackupName last = backups(hidden).getLast();
    fixture.destination.objects.remove(hidden + "/" + last.manifestObject());

    assertThat(newest("")).isEqualTo(found);
    var listing = new ArchiveListing(fixture.destination);
    assertThat(listing.doubts(listing.find(""), ""))
        .anyMatch(text -> text.contains(last.dataObject()));
    assertThat(listing.doubts(listing.find(found), found)).isEmpty();
  }

  @Test
  void repeatedRestore_claimsNoLaterAccounts() {
    BackupName chosen = backups("a-1").getLast();
    production.store.authRevision++;
    production.save(Run.DELTA);
    fixture.timeline = "a-1";

    try (WorkDirectory work = WorkDirectory.in(directory)) {
      var retrieval = new Retrieval(fixture.catalog(), work, _ -> {});

      assertThat(retrieval.findAgain(new RestorePoint.Newest(), chosen.toString(), 4).upTo())
          .isEqualTo(chosen);
      assertThat(retrieval.findAgain(new RestorePoint.Newest(), "", 3).revision()).isEqualTo(3);
    }
  }

  @Test
  void deletedOriginal_isMissed_unlessItWasGivenUp() {
    production.restored("d").live(1);
    production.ancestors.add("a-1/2/3/3");
    production.restoreInPlace("b", 3);
    production.live(12);
    assertThat(backups("a-1")).isEmpty();
    assertThat(doubts("b-1")).noneMatch(text -> text.contains("is a copy"));
    assertThat(doubts("d-1")).anyMatch(text -> text.contains("d-1 is a copy of a-1"));
  }

  @ParameterizedTest(name = "at home: {0}")
  @ValueSource(booleans = {true, false})
  void restoredCluster_inANewDestination_isDoubtedOnlyAtAnotherSite(boolean isAtHome) {
    Cluster copy = isAtHome ? production.restored("b").atHome() : production.restored("b");
    copy.live(1);

    fixture = new ArchiveFixture(directory);
    copy.live(1);

    assertThat(doubts("b-1")).hasSize(isAtHome ? 0 : 1);
  }

  @Test
  void restoreInPlace_atAnUnknownSite_isNotDoubtedInANewDestination() {
    fixture = new ArchiveFixture(directory);
    production.site = "";
    production.live(1);
    production.ancestors.addAll(production.restored("b").ancestors);
    production.restoreInPlace("b", production.store.revision());

    fixture = new ArchiveFixture(directory);
    production.live(1);

    assertThat(doubts("b-1")).isEmpty();
  }

  @ParameterizedTest(name = "cloned: {0}, wanted: {1}")
  @CsvSource({"false,''", "true,''", "true,a"})
  void leftoverDrill_isRestoredOnlyByName(boolean cloned, String wanted) {
    Cluster drill = cloned ? production.cloned() : production.restored("d");
    drill.live(1);
    fixture.destination.objects.keySet().removeIf(name -> name.startsWith("a/"));
    String copy = drill.save(Run.FULL).timeline();

    assertThatThrownBy(() -> newest(wanted)).hasMessageContainingAll("a-1", copy + " (");
    assertThat(newest(copy)).isEqualTo(copy);
    drill.restoreInPlace("e", 2);
    drill.live(1);
    assertThat(newest("")).as("after a person has chosen it").isEqualTo("e-1");
  }

  @ParameterizedTest
  @ValueSource(strings = {"same site", "superseded", "other destination"})
  void successor_needsNoBackupOfItsOriginal(String how) {
    Cluster copy = production.restored("b");
    switch (how) {
      case "same site" -> copy.site = production.site;
      case "superseded" -> {
        copy.live(1);
        copy.supersede("a-1", "b-1");
      }
      default -> fixture.destination.objects.clear();
    }
    copy.live(1);
    fixture.destination.objects.keySet().removeIf(name -> name.startsWith("a/"));

    assertThat(newest("")).isEqualTo("b-1");
  }

  @Test
  void oldVolumes_areNotMatchedByABackupBeforeADamagedManifest() {
    fixture.destination.objects.put("a/" + backups("a-1").getLast().manifestObject(), new byte[1]);
    production.store.forkAt(3);
    production.write();

    assertThat(production.save(Run.FULL).timeline()).isEqualTo("a-2");
  }

  @ParameterizedTest(name = "lost: {0}, {1}, applied again: {2}")
  @CsvSource({
    "manifests/, FULL, false",
    "(manifests|sequence)/, FULL, false",
    "manifests/00000003, FULL, false",
    "manifests/00000003, DELTA, false",
    "manifests/00000003, FULL, true"
  })
  void oldVolumes_doNotContinueDataWithoutAManifest(String lost, Run run, boolean appliedAgain) {
    fixture.destination.objects.keySet().removeIf(name -> name.matches("a/" + lost + ".*"));
    Cluster stale = appliedAgain ? production.cloned().atHome() : production;
    stale.store.forkAt(3);
    stale.write();

    assertThat(stale.save(run).fork()).contains("the newest may be a-1");
  }

  @ParameterizedTest(name = "compacted: {0}")
  @ValueSource(booleans = {false, true})
  void store_continuesDataWithoutAManifest(boolean compacted) {
    production.live(1);
    fixture.destination.objects.keySet().removeIf(name -> name.startsWith("a/manifests/"));
    production.write();
    production.write();
    production.store.compactRevision = compacted ? production.store.revision() : -1;

    assertThat(production.save(Run.DELTA).timeline()).isEqualTo("a-1");
  }

  @Test
  void oldVolumes_thatLackTheAccountsOfADamagedManifest_areAFork() {
    production.store.authRevision = 5;
    BackupName last = production.save(Run.DELTA).backup().backup();
    fixture.destination.objects.put("a/" + last.manifestObject(), new byte[1]);
    production.store.authRevision = 4;

    assertThat(production.save(Run.DELTA).timeline()).isEqualTo("a-2");
  }

  @Test
  void copyAtAnUnknownSite_succeedsNothing() {
    fixture.destination.objects.clear();
    production.site = "";
    production.live(1);
    production.restored("d").atHome().live(1);
    assertThat(candidates()).containsExactly("a-1", "d-1");
  }

  @Test
  void nameOfADeletedTimeline_isNotUsedAgain() {
    Cluster clone = production.cloned();
    production.restoreInPlace("b", 3);
    production.live(1);
    fixture.destination.objects.keySet().removeIf(name -> name.startsWith("a/"));
    clone.store.forkAt(2);
    clone.write();
    String timeline = clone.save(Run.FULL).timeline();
    production.live(12);
    assertThat(backups(timeline)).hasSize(1);
  }

  @Test
  void idleProduction_isNoCopyOfItsClone() {
    Cluster drill = production.cloned();
    drill.save(Run.FULL);
    production.cloned().atHome().save(Run.FULL);
    drill.live(1);
    assertThat(candidates()).containsExactly("a-2", "a-3");
  }

  @Test
  void reimport_becomesTheNewest_butPrunesNothing() {
    production.restoreInPlace("b", 4);
    production.ancestors.set(0, "a/reimported");
    production.live(2);
    production.restoreInPlace("c", 2);
    production.live(2);
    assertThat(candidates()).containsExactly("c-1");
    assertThat(backups("a-1")).hasSize(3);
  }

  @Test
  void manifest_hasTheListsThatTheFirstReleaseRequires() {
    BackupName last = backups("a-1").getLast();

    assertThat(fixture.destination.objects.get("a/" + last.manifestObject()))
        .asString(StandardCharsets.UTF_8)
        .containsIgnoringWhitespaces("\"branches\": {\"outlived\": [], \"living\": []}");
  }

  @Test
  void backup_listsOnlyTimelines() {
    fixture.destination.objects.put("photos/1", new byte[1]);
    production.live(1);
    assertThat(fixture.destination.listed).containsExactly("a/");
  }

  @Test
  void unrelatedCluster_isNoFork() {
    var other = new Cluster("e");
    other.owner = "other";
    assertThat(other.save(Run.FULL).fork()).isEmpty();
    other.write();
    assertThat(other.save(Run.FULL).fork()).isEmpty();
    var namesake = new Cluster("f");
    namesake.write();
    assertThat(namesake.save(Run.FULL).fork()).contains("--supersede=a-1/3/4 ");
  }

  @Test
  void disasters_needNoChoice_andRetentionGoesOn() {
    Cluster second = production.restored("b").atHome();
    assertThat(second.save(Run.FULL).warnings()).isEmpty();
    second.restoreInPlace("c", 3);
    assertThat(second.save(Run.FULL).warnings()).as("after a restore in place").isEmpty();
    Cluster third = second.restored("e").atHome();
    assertThat(third.save(Run.FULL).warnings()).as("after another disaster").isEmpty();
    assertThat(candidates()).containsExactly("e-1");

    List<BackupName> kept = backups("c-1");
    Cluster drill = third.restored("d");
    drill.purpose = ArchiveWriter.Purpose.DRILL;
    drill.live(12);
    assertThat(backups("c-1"))
        .as("after a drill with the same manifests")
        .isNotEmpty()
        .isEqualTo(kept);

    third.live(12);
    assertThat(List.of("a-1", "b-1", "c-1")).allMatch(id -> backups(id).isEmpty());
    assertThat(backups("e-1")).hasSize(3);
  }

  @ParameterizedTest
  @ValueSource(strings = {"lacks a backup", "is a drill", "is forked"})
  void restoreAtHome_prunesNothing_ifIt(String how) {
    Cluster copy = production.restored("b").atHome();
    switch (how) {
      case "lacks a backup" -> production.live(1);
      case "is a drill" -> copy.purpose = ArchiveWriter.Purpose.DRILL;
      default -> production.restored("c").atHome().live(1);
    }
    List<BackupName> before = backups("a-1");

    copy.live(12);

    assertThat(backups("a-1")).isEqualTo(before);
    assertThat(copy.save(Run.DELTA).fork().contains("--supersede="))
        .isEqualTo(!how.equals("is a drill"));
  }

  @Test
  void adoptedVolumes_needAChoiceForPruning() {
    Cluster adopted = production.cloned().atHome();
    assertThat(adopted.save(Run.FULL).warnings())
        .singleElement()
        .asString()
        .contains("--supersede=a-1/3/4 ");

    adopted.supersede("a-1", "a-2");
    adopted.live(12);

    assertThat(backups("a-1")).isEmpty();
  }

  /// A full destination is pruned although the run fails.
  @Test
  void uploadWithoutAManifest_displacesNoBackupOfTheClustersPast() {
    List<BackupName> before = backups("a-1");
    production.restoreInPlace("b", 3);
    Map<String, byte[]> objects = fixture.destination.objects;
    fixture.destination.atCall =
        () -> {
          if (objects.keySet().stream().anyMatch(name -> name.startsWith("b/full/"))) {
            fixture.destination.maxObjects = 0;
          }
        };
    assertThatThrownBy(() -> production.save(Run.FULL)).hasMessage("full");
    assertThat(objects.keySet()).anyMatch(name -> name.startsWith("b/full/"));
    assertThat(backups("b-1")).isEmpty();
    fixture.destination.atCall = () -> {};
    fixture.destination.maxObjects = objects.size();

    assertThatThrownBy(() -> production.save(Run.FULL)).hasMessage("full");

    assertThat(backups("a-1")).isEqualTo(before);
  }

  @Test
  void restoreInPlace_replacesOnlyTheClustersOwnPast() {
    Cluster clone = production.cloned();
    production.restoreInPlace("b", 3);
    production.restoreInPlace("c", 2);
    production.live(1);
    assertThat(candidates()).containsExactly("c-1");
    assertThat(backups("a-1")).map(BackupName::revision).containsExactly(3L, 4L);

    clone.restoreInPlace("e", 2);
    clone.live(3);
    assertThat(candidates()).containsExactly("c-1", "e-1");
    assertThat(backups("a-1")).hasSize(2);
  }

  @ParameterizedTest(name = "etcd: {0}, applied again: {1}, writes: {2}, compacted: {3}")
  @CsvSource({
    "false,false,0,false",
    "false,false,5,false",
    "false,false,5,true",
    "false,true,0,false",
    "false,true,5,true",
    "true,false,0,true",
    "true,false,5,false",
    "true,true,5,true"
  })
  void oldVolumes_areSavedBesideTheNewerBackups(
      boolean etcd, boolean appliedAgain, int writes, boolean compacted) {
    List<BackupName> before = backups("a-1");
    Cluster stale = appliedAgain ? production.cloned().atHome() : production;
    stale.store.isEtcd = etcd;
    stale.store.forkAt(2);
    IntStream.range(0, writes).forEach(_ -> stale.write());
    stale.store.compactRevision = compacted ? stale.store.revision() : -1;

    assertThat(stale.save(Run.DELTA).fork()).contains("the newest may be a-1");
    stale.live(3);
    assertThat(backups("a-1")).isEqualTo(before);
    assertThat(candidates()).containsExactly("a-1", "a-2");

    stale.ancestors.add("a-1/3/4/4");
    stale.restoreInPlace("b", 2);
    assertThat(stale.save(Run.FULL).fork()).as("after a restore of a-1").isEmpty();
  }

  @Test
  void oldVolumes_doNotFollowABrokenChain() {
    new ArchiveListing(fixture.destination).find("").recordEnd(1, "a mismatch");
    production.store.forkAt(3);
    production.write();
    assertThat(production.save(Run.FULL).timeline()).isEqualTo("a-2");
  }

  @ParameterizedTest(name = "etcd: {0}")
  @ValueSource(booleans = {false, true})
  void adoptedVolumes_continue_untilTheOriginalIsWrittenTo(boolean etcd) {
    production.store.isEtcd = etcd;
    production.cloned().atHome().live(4);
    assertThat(candidates()).containsExactly("a-2");
    assertThat(backups("a-1")).hasSize(3);

    production.write();
    assertThat(production.save(Run.DELTA).timeline()).isEqualTo("a-1");
    assertThat(candidates()).containsExactly("a-1", "a-2");
  }

  /// Every call fails in turn: each listing and read, and each write and deletion before and after
  /// its effect.
  @ParameterizedTest
  @CsvSource({
    "drill, a-1, 3",
    "disaster, b-1, 2",
    "clone, a-2, 3",
    "stale, a-1 a-2, 3",
    "in place, b-1, 2"
  })
  void failureAtAnyCall_losesNothing_andTheNextRunEndsTheSame(
      String kind, String newest, int kept) {
    Map<String, byte[]> before = Map.copyOf(fixture.destination.objects);
    Cluster cluster =
        switch (kind) {
          case "drill" -> production.restored("d");
          case "disaster" -> production.restored("b").atHome();
          case "clone" -> production.cloned().atHome();
          case "stale" -> {
            production.store.forkAt(2);
            yield production;
          }
          default -> {
            production.restoreInPlace("b", 2);
            yield production;
          }
        };
    var left = new AtomicInteger(-1);
    for (int calls = 0; left.get() < 0; calls++) {
      fixture.destination.objects.clear();
      fixture.destination.objects.putAll(before);
      left.set(calls);
      fixture.destination.atCall =
          () -> {
            if (left.decrementAndGet() < 0) {
              throw new DestinationException(DestinationException.Kind.UNAVAILABLE, "down", null);
            }
          };
      try {
        cluster.save(Run.DELTA);
      } catch (DestinationException e) {
        assertThat(e).hasMessage("down");
      }
      fixture.destination.atCall = () -> {};
      assertThat(candidates()).containsAnyOf("a-1", newest);
      cluster.save(Run.DELTA);
      assertThat(String.join(" ", candidates())).as("after %d calls", calls).isEqualTo(newest);
      assertThat(backups("a-1")).hasSize(kept);
    }
  }

  private void saveSurvivor() {
    fixture.timeline = "a-1";
    var _ = fixture.saveSurvivor(fixture.catalog(), production.store, "ab");
  }

  private void writeAndCompact() {
    IntStream.range(0, 5).forEach(_ -> production.write());
    production.store.compactRevision = production.store.revision();
  }

  private String newest(String wanted) {
    return new ArchiveListing(fixture.destination).findToRestore(wanted).timeline().id();
  }

  /// What a restore of the newest would say, if it chose this timeline.
  private List<String> doubts(String timeline) {
    var listing = new ArchiveListing(fixture.destination);
    return listing.doubts(listing.find(timeline), "");
  }

  private List<String> candidates() {
    return new ArchiveListing(fixture.destination)
        .ancestry().candidates().stream().map(Timeline::id).toList();
  }

  private List<BackupName> backups(String timeline) {
    return ClusterDirectory.parse(fixture.destination, timeline).orElseThrow().list().backups();
  }
}
