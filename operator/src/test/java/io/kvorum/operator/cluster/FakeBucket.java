package io.kvorum.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.crds.Api;
import io.kvorum.node.backup.catalog.Ancestry;
import io.kvorum.node.backup.catalog.ArchiveWriter;
import io.kvorum.node.backup.catalog.BackupName;
import io.kvorum.node.backup.catalog.Parents;
import io.kvorum.node.backup.catalog.Timeline;
import io.kvorum.node.backup.catalog.TimelineContents;
import io.kvorum.node.backup.retention.AncestorRetention;
import io.kvorum.node.backup.retention.RetentionPlan;
import io.kvorum.node.backup.retention.RetentionPolicy;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A destination that several Kubernetes share. It follows the real rules of ancestry and
/// retention, and knows which writes each backup truly holds.
///
/// Invariants: a cluster deletes only its own backups, those that a person gave up for it, and
/// those that the cluster could which it was restored from, if it has taken that one's place; the
/// newest holds every saved write that no person gave up, except those of a declared drill; a
/// cluster that is not the newest is told; the newest has no write of a drill.
final class FakeBucket {
  static final String OWNER = "default/nightly";
  static final int NO_CRASH = Integer.MAX_VALUE;
  private static final RetentionPolicy KEEP_TWO = new RetentionPolicy(2, Duration.ZERO, 0, 0, 0, 0);

  /// A mistake that the invariants must find.
  enum Bug {
    DRILL_SUCCEEDS,
    SITE_IS_IGNORED,
    EACH_CLUSTER_IS_A_SITE,
    STALE_VOLUMES_CONTINUE
  }

  /// What volumes or a backup hold.
  ///
  /// @param writes the numbers of the writes; never changed
  /// @param savedAt the true time of the backup that it comes from
  record Data(BitSet writes, long revision, Instant savedAt) {
    static final Data EMPTY = new Data(new BitSet(), 1, Instant.EPOCH);

    boolean has(Data other) {
      return other.writes.stream().allMatch(writes::get);
    }
  }

  /// A StoreCluster with its data and its schedule.
  final class Cluster {
    final String uid;
    final List<String> ancestors = new ArrayList<>();
    String id = newId();
    String site;
    String owner = OWNER;

    Data data = Data.EMPTY;
    Duration skew = Duration.ZERO;
    boolean isDeclaredDrill;
    String timeline = "";
    List<String> forks = List.of();
    private List<String> superseded = List.of();
    private String supersededBy = "";
    private final Set<BackupName> givenUp = new HashSet<>();

    /// The cluster whose timeline it was restored from, and the backups that this had then.
    private @Nullable Cluster original;

    private List<BackupName> restoredBackups = List.of();

    Cluster() {
      this(newId());
    }

    private Cluster(String uid) {
      this.uid = uid;
      site = uid;
      clusters.put(uid, this);
    }

    private boolean mayDeleteOfAnother(BackupName name) {
      // This bug is left to the invariant that a drill is never the newest.
      boolean ignoresSite = bugs.contains(Bug.SITE_IS_IGNORED);
      return givenUp.contains(name)
          || (original != null
              && (original.site.equals(site) || ignoresSite)
              && (restoredBackups.contains(name) || original.mayDeleteOfAnother(name)));
    }

    void write() {
      var writes = (BitSet) data.writes().clone();
      writtenAt.put(serial.get(), site);
      writes.set(serial.getAndIncrement());
      data = new Data(writes, data.revision() + 1, data.savedAt());
    }

    /// Another StoreCluster with the same manifests adopts a copy of the volumes.
    Cluster adopt(Data volumes) {
      var clone = new Cluster();
      clone.id = id;
      clone.data = volumes;
      clone.superseded = superseded;
      clone.supersededBy = supersededBy;
      return clone;
    }

    /// The same cluster, after its schedule has got another destination.
    Cluster savingTo(FakeBucket other) {
      Cluster moved = other.new Cluster(uid);
      moved.id = id;
      moved.site = site;
      moved.data = data;
      moved.ancestors.addAll(ancestors);
      moved.original = original;
      moved.restoredBackups = restoredBackups;
      return moved;
    }

    /// A person confirms a restore in place or a recovery.
    void replace(Data next) {
      giveUp(ancestry().current(id, new ArchiveWriter(uid)));
      waived.or(data.writes());
      ancestors.add(id);
      id = newId();
      data = new Data(next.writes(), data.revision() + 1_000, next.savedAt());
    }

    /// A restore in place brings the data of a Job's copy.
    void replaceWith(Cluster copy) {
      replace(copy.data);
      data = copy.data;
      ancestors.addAll(copy.ancestors);
      original = copy.original;
      restoredBackups = copy.restoredBackups;
    }

    /// A person writes what the status suggests, for a fork or for drills that are gone.
    void supersedeForks() {
      superseded =
          ancestry().rivals(ancestry().current(id, new ArchiveWriter(uid))).stream()
              .map(Timeline::end)
              .toList();
      supersededBy = timeline;
      isChosen |= !equals(sites.getFirst().cluster());
    }

    private void giveUp(Timeline other) {
      givenUp.addAll(other.backups());
      other.backups().forEach(name -> waived.or(data(name).writes()));
    }
  }

  private final Map<String, Cluster> clusters = new HashMap<>();
  private final Map<String, Timeline> timelines = new TreeMap<>();
  private final Map<BackupName, Data> truth = new HashMap<>();
  private final Map<Integer, String> writtenAt;

  /// Retention leaves the last sequence number of a timeline.
  private final Map<String, Long> sequences = new HashMap<>();

  private final Set<Bug> bugs = EnumSet.noneOf(Bug.class);
  private final BitSet waived = new BitSet();
  final List<FakeBackups> sites = new ArrayList<>();
  private final AtomicInteger serial;

  /// Whether a person has chosen another cluster than production.
  private boolean isChosen;

  FakeBucket() {
    serial = new AtomicInteger(1);
    writtenAt = new HashMap<>();
  }

  /// Another prefix of the same bucket. No ID and no write has the same number in both.
  FakeBucket(FakeBucket sibling) {
    serial = sibling.serial;
    writtenAt = sibling.writtenAt;
  }

  void plant(Bug bug) {
    bugs.add(bug);
  }

  /// Creates a cluster from the newest backup. If that is unclear, a person takes the first
  /// candidate.
  Cluster restore() {
    return ancestry().candidates().stream()
        .findFirst()
        .map(source -> restore(source, source.backups().getLast()))
        .orElseGet(Cluster::new);
  }

  /// Creates a cluster from one backup.
  Cluster restore(Timeline source, BackupName backup) {
    var cluster = new Cluster();
    cluster.data = data(backup);
    cluster.original = clusters.get(source.writer());
    cluster.restoredBackups = source.backups();
    cluster.ancestors.add(
        "%s/%d/%d/%3$d".formatted(source.id(), backup.sequence(), backup.revision()));
    cluster.ancestors.add(source.location());
    return cluster;
  }

  /// The timelines that a restore would offer.
  List<String> candidates() {
    return ancestry().candidates().stream().map(Timeline::id).toList();
  }

  /// The timelines that the cluster's schedule asks to supersede, although it is not forked.
  List<Timeline> presumedGone(Cluster cluster) {
    return ancestry().presumedGone(Objects.requireNonNull(timelines.get(cluster.timeline)));
  }

  /// The oldest backup of a cluster, or else its present data.
  Data oldest(Cluster cluster) {
    return ancestry().current(cluster.id, new ArchiveWriter(cluster.uid)).backups().stream()
        .findFirst()
        .map(this::data)
        .orElse(cluster.data);
  }

  /// Runs a backup Job as `Archiver` does, and returns whether it finished.
  ///
  /// @param calls how many calls of the bucket succeed, from the listing on
  boolean save(Cluster cluster, boolean full, Instant now, int calls) {
    if (calls < 1) {
      return false;
    }
    boolean trustsTheId = bugs.contains(Bug.STALE_VOLUMES_CONTINUE);
    var writer =
        new ArchiveWriter(
            cluster.uid,
            bugs.contains(Bug.SITE_IS_IGNORED)
                ? "any"
                : bugs.contains(Bug.EACH_CLUSTER_IS_A_SITE) ? cluster.uid : cluster.site,
            ArchiveWriter.Purpose.UNSTATED,
            cluster.ancestors,
            cluster.superseded,
            cluster.supersededBy);
    Ancestry before = ancestry();
    Timeline current = before.current(cluster.id, writer);
    Predicate<Timeline> isContinued = other -> trustsTheId || cluster.data.has(newest(other));
    var parents = new Parents(before, writer, isContinued, now.plus(cluster.skew));
    Timeline chosen =
        isContinued.test(current) && !parents.areOutdated(current)
            ? current
            : before.next(cluster.id, writer);
    var own =
        new Timeline(
            chosen.clusterId(),
            chosen.number(),
            chosen.writer(),
            chosen.site(),
            chosen.backups(),
            Stream.concat(chosen.ancestors().stream(), parents.missing(chosen).stream()).toList(),
            cluster.isDeclaredDrill,
            chosen.contents());
    timelines.put(own.id(), own);
    if (own.id().equals(cluster.supersededBy)) {
      before
          .saved()
          .filter(each -> !each.equals(chosen) && cluster.superseded.contains(each.end()))
          .forEach(cluster::giveUp);
    }
    if (calls < 2) {
      return false;
    }
    var backups = new ArrayList<>(own.backups());
    if (full || cluster.data.revision() != own.revision()) {
      backups.add(upload(cluster, own, full || backups.isEmpty(), now));
    }
    Timeline grown = with(own, backups);
    timelines.put(own.id(), grown);
    assertThat(cluster.data.has(newest(own)))
        .as("a fork is taken for the future of %s", own.id())
        .isTrue();
    boolean finished = prune(cluster, grown, calls - 2);
    Timeline saved = Objects.requireNonNull(timelines.get(own.id()));
    cluster.timeline = saved.id();
    cluster.forks = ancestry().forks(saved).stream().map(Timeline::id).toList();
    List<Timeline> candidates = checkedCandidates();
    assertThat(
            cluster.isDeclaredDrill
                || ancestry().isEmpty(saved)
                || !cluster.forks.isEmpty()
                || candidates.stream().anyMatch(each -> each.id().equals(saved.id())))
        .as("%s is a candidate, or is told of a fork", saved.id())
        .isTrue();
    return finished;
  }

  /// A schedule with `whenDeleted: Delete` is deleted.
  void deleteAll(Cluster cluster) {
    ancestry()
        .saved()
        .filter(each -> each.id().equals(cluster.timeline))
        .forEach(own -> own.backups().reversed().forEach(name -> delete(cluster, own.id(), name)));
    var _ = checkedCandidates();
  }

  /// The first site is production. A person follows its status, and then two disasters lose
  /// nothing.
  void checkEnd() {
    Cluster production = sites.getFirst().cluster();
    production.write();
    assertThat(save(production, false, Instant.EPOCH, NO_CRASH)).isTrue();
    // Unrelated clusters are no forks, and a restore beside them always needs a choice.
    Timeline own = Objects.requireNonNull(timelines.get(production.timeline));
    production.supersedeForks();
    List<String> kept =
        Stream.concat(
                production.superseded.stream().map(end -> end.split("/", -1)[0]),
                ancestry().earlier(own).stream())
            .toList();
    timelines.keySet().removeIf(id -> !id.equals(own.id()) && !kept.contains(id));
    assertThat(save(production, false, Instant.EPOCH, NO_CRASH)).isTrue();
    for (int disaster = 0; disaster < 3; disaster++) {
      assertThat(production.forks)
          .as("the forks after %d disasters in %s", disaster, timelines)
          .isEmpty();
      Cluster restored = restore();
      assertThat(restored.data.writes()).isEqualTo(production.data.writes());
      restored.site = production.site;
      production = restored;
      production.write();
      assertThat(save(production, true, Instant.EPOCH, NO_CRASH)).isTrue();
    }
  }

  private BackupName upload(Cluster cluster, Timeline own, boolean full, Instant now) {
    long revision = cluster.data.revision();
    var name =
        new BackupName(
            sequences.merge(own.id(), 1L, Long::sum),
            full ? BackupName.Kind.FULL : BackupName.Kind.DELTA,
            full ? revision : own.revision(),
            revision,
            now.plus(cluster.skew),
            1,
            0,
            BackupName.tag(cluster.owner),
            BackupName.tag(newId()));
    truth.put(name, new Data(cluster.data.writes(), revision, now));
    return name;
  }

  private boolean prune(Cluster cluster, Timeline own, int calls) {
    var doomed = new ArrayList<AncestorRetention.Located>();
    new RetentionPlan(own.backups(), _ -> true, BackupName.tag(cluster.owner), KEEP_TWO)
        .deletions(Set.of())
        .forEach(name -> doomed.add(new AncestorRetention.Located(own, name)));
    List<Timeline> replaced =
        bugs.contains(Bug.DRILL_SUCCEEDS)
            ? ancestry()
                .saved()
                .filter(each ->
                    own.ancestors().stream().anyMatch(claim -> claim.timeline().equals(each.id())))
                .toList()
            : ancestry().replacedBy(own);
    doomed.addAll(AncestorRetention.deletions(replaced, own, _ -> true, KEEP_TWO, cluster.owner));
    doomed.stream()
        .limit(calls)
        .forEach(each -> delete(cluster, each.timeline().id(), each.name()));
    return doomed.size() <= calls;
  }

  private void delete(Cluster cluster, String id, BackupName name) {
    Timeline from = Objects.requireNonNull(timelines.get(id));
    assertThat(from.writer().equals(cluster.uid) || cluster.mayDeleteOfAnother(name))
        .as("%s deletes a backup of another cluster, %s", cluster.id, id)
        .isTrue();
    List<BackupName> left = from.backups().stream().filter(each -> !each.equals(name)).toList();
    timelines.put(id, with(from, left));
  }

  private Timeline with(Timeline from, List<BackupName> backups) {
    long lastChange =
        backups.stream()
            .filter(name -> name.revision() == backups.getLast().revision())
            .mapToLong(BackupName::sequence)
            .min()
            .orElse(0);
    boolean hasKeys =
        backups.isEmpty()
            || !data(backups.getLast()).writes().isEmpty()
            || backups.stream().anyMatch(name -> name.revision() % Api.DEFAULT_BUMP != 1);
    return new Timeline(
        from.clusterId(),
        from.number(),
        from.writer(),
        from.site(),
        backups,
        from.ancestors(),
        from.isDrill(),
        new TimelineContents(hasKeys, false, "", lastChange));
  }

  private List<Timeline> checkedCandidates() {
    Ancestry ancestry = ancestry();
    List<Timeline> candidates = ancestry.candidates();
    var hidden = new BitSet();
    ancestry
        .saved()
        .filter(each -> !each.isDrill())
        .forEach(each -> hidden.or(newest(each).writes()));
    candidates.forEach(each -> hidden.andNot(newest(each).writes()));
    hidden.andNot(waived);
    assertThat(hidden.isEmpty())
        .as("a fork is taken for the future: no candidate has %s in %s", hidden, ancestry)
        .isTrue();
    if (candidates.size() == 1) {
      checkIsProductions(candidates.getFirst());
    }
    return candidates;
  }

  private void checkIsProductions(Timeline newest) {
    Cluster production = sites.getFirst().cluster();
    Timeline own = ancestry().current(production.id, new ArchiveWriter(production.uid));
    if (!own.backups().isEmpty() && !ancestry().isEmpty(own) && !isChosen) {
      assertThat(
              newest(newest).writes().stream()
                  .filter(write -> !production.data.writes().get(write))
                  .mapToObj(writtenAt::get))
          .as("a drill is the newest in %s", timelines)
          .allMatch(production.site::equals);
    }
  }

  Ancestry ancestry() {
    return new Ancestry(List.copyOf(timelines.values()));
  }

  private Data newest(Timeline timeline) {
    return timeline.backups().isEmpty() ? Data.EMPTY : data(timeline.backups().getLast());
  }

  private Data data(BackupName name) {
    return Objects.requireNonNull(truth.get(name));
  }

  private String newId() {
    return Integer.toHexString(serial.getAndIncrement());
  }
}
