package io.kvorum.node.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.node.backup.ArchiveFixture.Run;
import io.kvorum.node.backup.catalog.ArchiveListing;
import io.kvorum.node.backup.catalog.ArchiveWriter;
import io.kvorum.node.backup.catalog.BackupManifest;
import io.kvorum.node.backup.catalog.BackupName;
import io.kvorum.node.backup.catalog.Catalog;
import io.kvorum.node.backup.catalog.Continuation;
import io.kvorum.node.backup.restore.MovedBackups;
import io.kvorum.node.backup.restore.NewestAccounts;
import io.kvorum.node.backup.restore.RestorePoint;
import io.kvorum.node.backup.restore.Retrieval;
import io.kvorum.node.backup.retention.RetentionPolicy;
import io.kvorum.node.backup.save.BackupRequest;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// What a restore learns from the time after its point: the newest accounts, and a new destination.
final class SuccessionTest {
  private static final RestorePoint NEWEST = new RestorePoint.Newest();
  private static final String ELSEWHERE = "s3://new/orders";

  @TempDir private Path directory;
  private ArchiveFixture fixture;
  private Cluster production;
  private BackupName first;

  private final class Cluster {
    final ModelStore store = new ModelStore(() -> fixture.now);
    final List<String> ancestors = new ArrayList<>();
    final String site;

    Cluster(String id, String site) {
      store.clusterId = id;
      this.site = site;
    }

    /// A new cluster on the first backup of production, which has this cluster's users.
    Cluster restored(String id, String newSite) {
      var copy = new Cluster(id, newSite);
      copy.store.startFrom(store);
      copy.store.forkAt(first.revision());
      copy.ancestors.add("a-1/1/2/2");
      return copy;
    }

    ArchiveWriter writer() {
      return new ArchiveWriter(
          "uid-" + store.clusterId, site, ArchiveWriter.Purpose.UNSTATED, ancestors, List.of(), "");
    }

    void setUsers(String... names) {
      store.users.clear();
      store.users.addAll(List.of(names));
      store.authRevision++;
    }

    BackupName writeAndSave(Run run) {
      store.write(List.of("k"), "of " + fixture.now, 0);
      return save(run, "nightly");
    }

    BackupName save(Run run, String owner) {
      fixture.now = fixture.now.plus(Duration.ofHours(1));
      var labels = new BackupManifest.Labels(owner, "");
      var request = new BackupRequest(labels, writer(), false, 1, 1_000, RetentionPolicy.KEEP_ALL);
      return fixture.run(run, request, store).backup().backup();
    }

    List<String> leaveFor(String address) {
      return Continuation.record(listing(), store.clusterId, writer(), address, fixture.now);
    }
  }

  @BeforeEach
  void saveProduction() {
    fixture = new ArchiveFixture(directory);
    production = new Cluster("a", "home");
    production.setUsers("alice", "mallory");
    production.store.leases.add(7L);
    first = production.writeAndSave(Run.FULL);
  }

  @ParameterizedTest(name = "etcd: {0}")
  @ValueSource(booleans = {false, true})
  void earlierPoint_hasItsOwnKeysAndLeases_andTheNewestUsers(boolean isEtcd) {
    ModelState then = production.store.state();
    production.store.isEtcd = isEtcd;
    production.setUsers("alice", "bob");
    production.store.revoke(7);
    production.writeAndSave(Run.DELTA);

    ModelState restored = restoreFirst();

    assertThat(restored.users()).containsExactly("alice", "bob");
    assertThat(restored.authRevision()).isEqualTo(production.store.authRevision);
    assertThat(restored.history()).isEqualTo(then.history());
    assertThat(restored.leases()).containsExactly(7L);
    assertThat(fixture.restore(NEWEST, first.toString()).state())
        .as("what a verification gets")
        .isEqualTo(then);
  }

  @Test
  void usersComeFromTheLastClusterAtTheSite_andNeverFromACopyElsewhere() {
    Cluster second = production.restored("b", "home");
    second.writeAndSave(Run.FULL);
    Cluster third = second.restored("c", "home");
    third.setUsers("alice");
    third.writeAndSave(Run.FULL);
    Cluster staging = production.restored("d", "staging");
    staging.setUsers("alice", "mallory", "tester");
    staging.writeAndSave(Run.FULL);

    assertThat(restoreFirst().users()).containsExactly("alice");
    assertThat(restore("b-1", "").users()).containsExactly("alice");
    assertThat(restore("d-1", "").users()).contains("tester");
  }

  @Test
  void runningStore_givesItsUsers_unlessItIsBehind() {
    Cluster stale = production.restored("a", "home");
    production.setUsers("alice", "mallory", "bob");
    production.writeAndSave(Run.DELTA);
    production.setUsers("alice");

    ModelState restored = restoreFirstBeside(production);

    assertThat(restored.users()).containsExactly("alice");
    assertThat(restored.revision()).isEqualTo(first.revision());
    assertThat(restoreFirstBeside(stale).users()).containsExactly("alice", "bob", "mallory");
  }

  @Test
  void timeline_isContinuedByItsCluster_andByACopyOnlyAfterAMove() {
    Cluster copy = production.restored("d", "another site");
    assertThat(continues("a", new ArchiveWriter("adopted"))).isTrue();
    assertThat(continues("b", production.writer())).as("after a restore in place").isTrue();
    assertThat(continues("d", copy.writer())).isFalse();

    copy.leaveFor(ELSEWHERE);
    assertThat(continues("d", copy.writer())).isTrue();
    assertThat(continues("e", new ArchiveWriter("began empty"))).isFalse();
  }

  private boolean continues(String clusterId, ArchiveWriter writer) {
    try (WorkDirectory work = WorkDirectory.in(directory)) {
      return new NewestAccounts(listing(), work, _ -> {}, _ -> {})
          .isContinuedBy(listing().find("a-1").timeline(), clusterId, writer);
    }
  }

  private ModelState restoreFirstBeside(Cluster running) {
    Path file = directory.resolve("restored.db");
    restoreFirst().write(file);
    try (WorkDirectory work = WorkDirectory.in(directory)) {
      return ModelState.read(
          new NewestAccounts(listing(), work, _ -> {}, _ -> {})
              .takeFrom(running.store::saveSnapshot, file));
    }
  }

  /// The last release advised such a cluster to give up the real backups.
  @Test
  void usersNeverComeFromAStoreThatBeganEmpty() {
    String end = listing().find("a").timeline().end();
    var writer =
        new ArchiveWriter(
            "uid-e", "home", ArchiveWriter.Purpose.UNSTATED, List.of(), List.of(end), "e-1");
    var labels = new BackupManifest.Labels("nightly", "");
    fixture.run(
        Run.FULL,
        new BackupRequest(labels, writer, false, 1, 1_000, RetentionPolicy.KEEP_ALL),
        new Cluster("e", "home").store);

    assertThat(restoreFirst().users()).containsExactly("alice", "mallory");
  }

  @Test
  void damagedNewestBackup_stopsARestore_onlyIfNoOtherHasItsUsers() {
    damage(production.writeAndSave(Run.DELTA));
    assertThat(restoreFirst().users()).contains("mallory");

    production.setUsers("alice");
    BackupName revoking = production.writeAndSave(Run.FULL);
    damage(production.writeAndSave(Run.DELTA));
    assertThat(restoreFirst().users()).containsExactly("alice");

    fixture.timeline = "a-1";
    fixture.catalog().backups().stream()
        .filter(name -> name.revision() >= revoking.revision())
        .forEach(this::damage);
    assertThatThrownBy(this::restoreFirst)
        .hasMessageContainingAll("the newest users and roles", "--old-accounts");
  }

  @Test
  void formerDestination_givesOnlyWhatIsNamed() {
    BackupName last = production.writeAndSave(Run.DELTA);
    assertThat(production.leaveFor(ELSEWHERE)).containsExactly("a-1");
    var tooLate = new RestorePoint.AtTime(last.time().plusSeconds(1));

    for (RestorePoint point : List.of(NEWEST, tooLate, new RestorePoint.AtRevision(99))) {
      for (String wanted : List.of("", "a")) {
        assertThatThrownBy(() -> check(wanted, point, ""))
            .isInstanceOfSatisfying(
                ArchiveException.class,
                e -> assertThat(e.reason().text()).isEqualTo("BackupsMoved"))
            .hasMessageContainingAll("continue in " + ELSEWHERE, "(--cluster-id): a-1");
      }
    }
    assertThat(
            List.of(
                check("a-1", NEWEST, ""),
                check("", NEWEST, first.toString()),
                check("", new RestorePoint.AtRevision(last.revision()), ""),
                check("", new RestorePoint.AtTime(last.time()), "")))
        .allSatisfy(
            warnings -> assertThat(warnings).singleElement().asString().contains(ELSEWHERE));
  }

  @Test
  void formerDestination_cannotVouchForVolumes() {
    MovedBackups.requireCurrent(listing(), "a");
    production.leaveFor(ELSEWHERE);

    for (String ownOrRestored : List.of("a", "b")) {
      assertThatThrownBy(() -> MovedBackups.requireCurrent(listing(), ownOrRestored))
          .hasMessageContaining("continue in " + ELSEWHERE);
    }
  }

  @Test
  void record_endsWhenTheScheduleReturns_butNotWithASingleBackup() {
    production.leaveFor(ELSEWHERE);
    production.save(Run.FULL, "");
    assertThat(continuation()).isEqualTo(ELSEWHERE);

    production.save(Run.FULL, "nightly");
    assertThat(check("", NEWEST, "")).isEmpty();

    production.leaveFor("s3://third");
    assertThat(continuation()).isEqualTo("s3://third");
  }

  @Test
  void recordOfACopyElsewhere_lastsWhileTheOriginalIdles() {
    Cluster copy = production.restored("d", "another site");
    copy.leaveFor(ELSEWHERE);
    production.save(Run.FULL, "nightly");
    assertThat(continuation()).isEqualTo(ELSEWHERE);

    production.writeAndSave(Run.DELTA);
    assertThat(copy.leaveFor(ELSEWHERE)).isEmpty();
    assertThat(continuation()).isEmpty();
  }

  @Test
  void record_isWrittenOnce_withoutSecrets() {
    Cluster successor = production.restored("b", "home");
    String address = ELSEWHERE + " at https://me:secret@minio:9000/?sig=secret";
    successor.leaveFor(address);
    int objects = fixture.destination.objects.size();
    fixture.now = fixture.now.plusSeconds(1);
    successor.leaveFor(address);

    assertThat(fixture.destination.objects).hasSize(objects);
    assertThat(continuation()).isEqualTo(ELSEWHERE + " at https://minio:9000/");
  }

  private ArchiveListing listing() {
    return new ArchiveListing(fixture.destination);
  }

  private String continuation() {
    return Continuation.of(listing().find("a-1")).orElse("");
  }

  private List<String> check(String wanted, RestorePoint point, String backup) {
    ArchiveListing listing = listing();
    return MovedBackups.check(listing, listing.find(wanted), wanted, point, backup);
  }

  private void damage(BackupName name) {
    fixture.destination.objects.compute(
        "a/" + name.dataObject(), (_, _) -> new byte[(int) name.sizeBytes()]);
  }

  private ModelState restoreFirst() {
    return restore("a-1", first.toString());
  }

  private ModelState restore(String timeline, String backup) {
    try (WorkDirectory work = WorkDirectory.in(directory)) {
      ArchiveListing listing = listing();
      Catalog catalog = listing.find(timeline);
      var retrieval = new Retrieval(catalog, work, _ -> {});
      Path file = retrieval.retrieve(retrieval.find(NEWEST, backup)).file();
      return ModelState.read(
          new NewestAccounts(listing, work, _ -> {}, _ -> {}).applyTo(file, catalog.timeline()));
    }
  }
}
