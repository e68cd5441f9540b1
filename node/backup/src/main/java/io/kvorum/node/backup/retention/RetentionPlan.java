package io.kvorum.node.backup.retention;

import io.kvorum.node.backup.catalog.BackupChain;
import io.kvorum.node.backup.catalog.BackupName;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;

/// Decides which backups to delete. It reads no clock and no object.
///
/// The policy chooses among the owner's sound full backups. Most of those are *starts*: they keep
/// all later deltas of their chain. Those kept only for a week or a month keep none. Whatever the
/// policy says, these stay:
///
/// - the newest full backup and the newest verified one, as starts;
/// - the end of a chain that another has followed, for a while;
/// - backups that are locked or not the owner's;
/// - everything that a delta which stays needs.
///
/// @param sound whether no damage is known in a backup
public record RetentionPlan(
    List<BackupName> backups,
    Predicate<BackupName> sound,
    String ownerTag,
    RetentionPolicy policy) {

  /// How long the end of a chain outlives it. A store that was wiped by mistake starts a new chain,
  /// and somebody must have time to notice.
  static final Duration ENDED_CHAIN_TIME = Duration.ofDays(7);

  /// The end of a chain also outlives this many backups, in case the clock has jumped.
  static final int ENDED_CHAIN_BACKUPS = 10;

  private static final Comparator<BackupName> NEWEST_FIRST = BackupName.ORDER.reversed();

  /// Returns what to delete, in an order that leaves no delta without its base at any time.
  public List<BackupName> deletions(Set<BackupName> locked) {
    List<BackupName> fulls =
        backups.stream().filter(BackupName::isFull).filter(sound).sorted(NEWEST_FIRST).toList();
    if (policy.equals(RetentionPolicy.KEEP_ALL) || fulls.isEmpty()) {
      return List.of();
    }
    List<BackupName> own = fulls.stream().filter(this::isOwn).toList();
    Set<BackupName> starts = starts(fulls, own);
    var kept = new HashSet<>(starts);
    kept.addAll(newestOfEach(own, policy.weekly(), name -> day(name).with(DayOfWeek.MONDAY)));
    kept.addAll(newestOfEach(own, policy.monthly(), name -> day(name).withDayOfMonth(1)));
    kept.addAll(locked);
    backups.stream().filter(name -> !isOwn(name)).forEach(kept::add);
    BackupName oldestStart = starts.stream().min(BackupName.ORDER).orElseThrow();
    for (BackupChain chain : BackupChain.split(backups)) {
      keepAfterStart(chain, starts, oldestStart, kept);
      chain.addWhatDeltasNeed(kept, sound);
    }
    return backups.stream().filter(name -> !kept.contains(name)).sorted(NEWEST_FIRST).toList();
  }

  private boolean isOwn(BackupName name) {
    return name.ownerTag().equals(ownerTag);
  }

  private Set<BackupName> starts(List<BackupName> fulls, List<BackupName> own) {
    var starts = new HashSet<BackupName>();
    own.stream().limit(policy.last()).forEach(starts::add);
    starts.addAll(BackupAges.within(policy.maxAge(), own));
    starts.addAll(
        newestOfEach(own, policy.hourly(), name -> name.time().truncatedTo(ChronoUnit.HOURS)));
    starts.addAll(newestOfEach(own, policy.daily(), RetentionPlan::day));
    // Somebody else may delete a backup of theirs at any time, so the owner relies on none.
    for (List<BackupName> some : List.of(fulls, own)) {
      some.stream().findFirst().ifPresent(starts::add);
      some.stream()
          .filter(name -> name.kind() == BackupName.Kind.VERIFIED)
          .findFirst()
          .ifPresent(starts::add);
    }
    starts.addAll(endsOfChains(fulls));
    return starts;
  }

  /// The last full backup of each chain that has ended lately, and the first one after it, which
  /// remembers when that was.
  private List<BackupName> endsOfChains(List<BackupName> newestFirst) {
    BackupName newest = newestFirst.getFirst();
    var ends = new ArrayList<BackupName>();
    for (int i = 1; i < newestFirst.size(); i++) {
      BackupName first = newestFirst.get(i - 1);
      BackupName last = newestFirst.get(i);
      boolean longAgo =
          newest.sequence() - first.sequence() >= ENDED_CHAIN_BACKUPS
              && Duration.between(first.time(), newest.time()).compareTo(ENDED_CHAIN_TIME) > 0;
      if (last.chain() != first.chain() && last.chain() != BackupName.NO_CHAIN && !longAgo) {
        ends.addAll(List.of(last, first));
      }
    }
    return ends;
  }

  private static List<BackupName> newestOfEach(
      List<BackupName> newestFirst, long periods, Function<BackupName, Object> period) {
    var seen = new HashSet<Object>();
    var chosen = new ArrayList<BackupName>();
    for (BackupName name : newestFirst) {
      if (seen.size() < periods && seen.add(period.apply(name))) {
        chosen.add(name);
      }
    }
    return chosen;
  }

  private static LocalDate day(BackupName name) {
    return LocalDate.ofInstant(name.time(), ZoneOffset.UTC);
  }

  /// Keeps the deltas after the chain's oldest start. A damaged backup may yet be fixed, so it
  /// stays until every start is newer, with the deltas that it would serve.
  private void keepAfterStart(
      BackupChain chain, Set<BackupName> starts, BackupName oldestStart, Set<BackupName> kept) {
    boolean started = false;
    for (BackupName name : chain.backups()) {
      boolean repairable = !sound.test(name) && name.isAfter(oldestStart);
      started |= starts.contains(name) || (repairable && name.isFull());
      if (repairable || (started && !name.isFull())) {
        kept.add(name);
      }
    }
  }
}
