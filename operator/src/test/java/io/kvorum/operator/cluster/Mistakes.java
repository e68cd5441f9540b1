package io.kvorum.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.crds.Finding;
import io.kvorum.crds.Reason;
import io.kvorum.crds.StorageSpec.ExistingVolumes;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.random.RandomGenerator;

/// The mistakes that people make around a disaster in an [OrdinaryWorld]. They then do what the
/// status says, and must end with the [RightData]. They are asked only where a copy has writes of
/// its own, or where the file itself is wrong. Each file may also lack its [FakeAccess].
final class Mistakes {
  enum Kind {
    WRONG_PREFIX,
    OUTDATED_PREFIX,
    STAGING_COPY,
    IDLING_CLUSTER,
    FORGOTTEN_RESTORE,
    FORGOTTEN_ADOPTION,
    POINT_BESIDE_VOLUMES,
    LEFT_OVER_POINT
  }

  /// A fault of the product that one of the mistakes must bring out.
  enum Bug {
    WRITES_ARE_OVERLOOKED,
    CORRECTION_IS_IGNORED,
    WAIT_MEANS_IGNORE,
    ADOPTION_WINS,
    FORMER_PREFIX_IS_NOT_TOLD,
    LAST_UPLOAD_WINS,
    REVISIONS_ARE_REUSED,
    SILENCE_OPENS
  }

  private static final ClusterFile FILE = ClusterFile.PRODUCTION;

  private final RandomGenerator random;
  private final OrdinaryWorld world;
  private final Owner owner;
  private final FakeAccess access;
  private final RightData right = new RightData();

  /// The timeline that has the acknowledged writes. A person knows it by its revision and time.
  private String timeline = "";

  Mistakes(RandomGenerator random, OrdinaryWorld world) {
    this.random = random;
    this.world = world;
    this.owner = world.owner;
    this.access = new FakeAccess(random, world);
  }

  void make(Kind kind) {
    world.note(kind.name());
    writeAndSave();
    access.serve();
    world.allowQuestions();
    owner.jobs.bugs.addAll(owner.planted);
    switch (kind) {
      case WRONG_PREFIX -> beginEmpty(FILE.withPrefix("ordres"));
      case OUTDATED_PREFIX -> applyOutdatedFile();
      case STAGING_COPY -> runStagingCopy();
      case IDLING_CLUSTER -> leaveOldClusterRunning();
      case FORGOTTEN_RESTORE -> beginEmpty(FILE.withSource(""));
      case FORGOTTEN_ADOPTION -> forgetToAdopt();
      case POINT_BESIDE_VOLUMES -> namePointBesideVolumes();
      case LEFT_OVER_POINT -> leavePointInFile();
    }
    idle();
    if (!cluster().forks.isEmpty()) {
      world.note("supersede");
      cluster().supersedeForks();
      save(cluster());
    }
    upgrade(FILE.withPrefix(owner.file().prefix()));
    world.expectNoQuestions();
  }

  // ---- the mistakes

  private void beginEmpty(ClusterFile wrong) {
    install(wrong);
    requireNoQuestion();
    maybeIdle();
    requireSaysEmpty(wrong);
    boolean isWritten = happens("a client writes");
    if (isWritten) {
      world.backups.write();
      maybeIdle();
    }
    if (happens("a new install")) {
      reinstall(FILE);
    } else {
      upgrade(FILE);
    }
    if (!isWritten && random.nextInt(3) == 0) {
      isWritten = writeDuringCorrection();
    }
    if (isWritten) {
      giveUpWrites(wrong);
    } else if (happens("a restore in place")) {
      world.runUntil(world::serves);
      owner.restoreInPlace("");
    }
    requireNewest();
  }

  /// Returns whether the store was still the empty one, and took the write.
  private boolean writeDuringCorrection() {
    world.runPasses(random.nextInt(25));
    if (!world.serves() || !cluster().data.writes().isEmpty()) {
      return false;
    }
    world.note("a client writes");
    world.backups.write();
    return true;
  }

  /// A client has written to the store that began empty, so only a person may replace its data.
  private void giveUpWrites(ClusterFile wrong) {
    FakeBucket.Data written = cluster().data;
    Optional<Finding> question = owner.await();
    idle();
    assertThat(cluster().data.has(written)).as("a correction keeps a client's write").isTrue();
    if (question.isPresent()) {
      requireNames(question.orElseThrow(), "to Ignore");
      upgrade(FILE.withVolumes(ExistingVolumes.IGNORE));
      owner
          .await()
          .ifPresent(next -> {
            requireNames(next, timeline);
            upgrade(owner.file().withTimeline(timeline));
          });
      return;
    }
    requireSaysEmpty(wrong);
    owner.restoreInPlace("");
    owner
        .await()
        .ifPresent(next -> {
          requireNames(next, timeline);
          owner.restoreInPlace(timeline);
        });
  }

  private void applyOutdatedFile() {
    ClusterFile current = FILE.withPrefix("shop");
    ClusterFile outdated = FILE;
    if (random.nextInt(3) == 0) {
      world.note("a move, whose file still restores from the former prefix");
      outdated = current.withSource(FILE.source());
      install(outdated, "the new site");
      requireNewest();
    } else {
      upgrade(current);
      if (happens("the prefix is changed back")) {
        writeAndSave();
        outdated = current;
        current = FILE;
        upgrade(current);
      }
    }
    writeAndSave();
    install(outdated);
    Optional<Finding> question = owner.await();
    if (question.isPresent()) {
      requireNames(question.orElseThrow(), "continue in " + FakeRestoreJobs.uri(current.prefix()));
      correct(current);
    }
    requireNewest();
  }

  private void runStagingCopy() {
    FakeBucket.Cluster staging = owner.jobs.restore(FILE).cluster();
    staging.isDeclaredDrill = happens("declared a drill");
    boolean isWritten = happens("with writes");
    for (int left = random.nextInt(1, 4); left > 0; left--) {
      if (isWritten) {
        staging.write();
      }
      save(staging);
      if (happens("production goes on")) {
        writeAndSave();
      }
    }
    boolean isDeleted = happens("deleted with its backups");
    if (isDeleted) {
      world.bucket.deleteAll(staging);
    }
    boolean isRival = isWritten && !staging.isDeclaredDrill && !isDeleted;
    if (isRival) {
      right.acknowledgeAtCopy(staging.data);
    }
    restoreAfterDisaster(isRival);
    if (isRival) {
      world.note("the copy is declared a drill");
      staging.isDeclaredDrill = true;
      save(staging);
    }
  }

  private void leaveOldClusterRunning() {
    FakeBucket.Cluster old = cluster();
    install(FILE, "the new site");
    requireNewest();
    writeAndSave();
    boolean isWritten = happens("a lease ends in the old cluster");
    for (int left = random.nextInt(1, 4); left > 0; left--) {
      if (happens("the new cluster goes on")) {
        writeAndSave();
      }
      if (isWritten) {
        old.write();
      }
      save(old);
    }
    restoreAfterDisaster(true);
  }

  private void forgetToAdopt() {
    world.backups.write();
    right.acknowledge(cluster().data);
    reinstall(FILE.withVolumes(ExistingVolumes.WAIT));
    owner
        .await()
        .ifPresent(question -> {
          requireNames(question, "Adopt");
          upgrade(FILE);
        });
    requireNewest();
  }

  private void namePointBesideVolumes() {
    FakeBucket.Data point = writeBadly();
    ClusterFile named = FILE.withRevision(point.revision());
    reinstall(named);
    owner
        .await()
        .ifPresent(question -> {
          assertThat(question.reason()).isEqualTo(Reason.VOLUMES_EXIST);
          install(named);
        });
    requireNoQuestion();
    RightData.requirePoint(cluster().data, point);
  }

  /// The file names the point of an earlier restore, so it may come back. Nothing else may.
  private void leavePointInFile() {
    FakeBucket.Data point = writeBadly();
    ClusterFile named = FILE.withRevision(point.revision());
    install(named);
    requireNoQuestion();
    RightData.requirePoint(cluster().data, point);
    idle();
    if (!cluster().forks.isEmpty()) {
      cluster().supersedeForks();
    }
    writeAndSave();
    if (happens("a new install")) {
      reinstall(named);
    } else {
      install(named);
    }
    owner.await().ifPresent(_ -> upgrade(FILE));
    requireNewest();
  }

  // ---- their parts

  /// Makes a write that somebody wants to undo, and returns the state before it.
  private FakeBucket.Data writeBadly() {
    FakeBucket.Data point = cluster().data;
    world.backups.write();
    if (happens("the bad write is saved")) {
      var _ = world.bucket.save(cluster(), false, world.sim.now, FakeBucket.NO_CRASH);
    }
    return point;
  }

  private void restoreAfterDisaster(boolean mayAsk) {
    install(FILE);
    owner
        .await()
        .filter(_ -> mayAsk)
        .ifPresent(question -> {
          requireNames(question, timeline);
          correct(FILE.withTimeline(timeline));
        });
    requireNewest();
  }

  /// Corrects the file of a cluster that has not formed.
  private void correct(ClusterFile file) {
    if (happens("a new install")) {
      install(file);
    } else {
      upgrade(file);
    }
  }

  private void install(ClusterFile file) {
    install(file, cluster().site);
  }

  private void install(ClusterFile file, String site) {
    owner.install(file, site);
    access.loseObjectsAndVolumes();
    access.applyAny();
  }

  private void reinstall(ClusterFile file) {
    owner.reinstall(file);
    access.loseObjects();
    access.applyAny();
  }

  private void upgrade(ClusterFile file) {
    owner.upgrade(file);
    access.applyAny();
  }

  private void writeAndSave() {
    world.settle();
    world.backups.write();
    idle();
    right.acknowledge(cluster().data);
    timeline = cluster().timeline;
  }

  private void save(FakeBucket.Cluster other) {
    var _ = world.bucket.save(other, random.nextBoolean(), world.sim.now, FakeBucket.NO_CRASH);
  }

  private void idle() {
    world.awaitSchedule();
  }

  private void maybeIdle() {
    world.runFor(Duration.ofMinutes(List.of(0, 2, 25).get(random.nextInt(3))));
  }

  /// A spec without a restore asks for an empty store, so it is its schedule that objects.
  private void requireSaysEmpty(ClusterFile wrong) {
    if (wrong.source().isEmpty()) {
      assertThat(cluster().forks).as("what an empty store's schedule names").contains(timeline);
    } else {
      RightData.requireSaysEmpty(world.status());
    }
  }

  private void requireNewest() {
    requireNoQuestion();
    right.requireNewest(cluster().data);
  }

  private void requireNoQuestion() {
    assertThat(owner.await()).as("a question that has only one answer").isEmpty();
    access.serve();
  }

  private void requireNames(Finding question, String answer) {
    world.note("asked: " + question.reason().text());
    assertThat(question.message()).as("a question that says what to choose").contains(answer);
  }

  private boolean happens(String event) {
    boolean happens = random.nextBoolean();
    if (happens) {
      world.note(event);
    }
    return happens;
  }

  private FakeBucket.Cluster cluster() {
    return world.backups.cluster();
  }
}
