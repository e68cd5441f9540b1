package io.kvorum.node.backup.catalog;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;

/// The backups of one history, in [BackupName#ORDER]. They agree on every revision, so any full
/// backup can be continued by any delta that covers the next revision.
public record BackupChain(List<BackupName> backups) {

  /// The backups that restore a revision: a full one, and deltas in order.
  public record Route(BackupName base, List<BackupName> deltas) {

    public List<BackupName> all() {
      var all = new ArrayList<>(List.of(base));
      all.addAll(deltas);
      return all;
    }
  }

  /// Splits backups into their chains, oldest first.
  public static List<BackupChain> split(List<BackupName> backups) {
    var byNumber = new TreeMap<Long, List<BackupName>>();
    for (BackupName name : backups.stream().sorted(BackupName.ORDER).toList()) {
      byNumber.computeIfAbsent(name.chain(), _ -> new ArrayList<>()).add(name);
    }
    return byNumber.values().stream().map(BackupChain::new).toList();
  }

  public long number() {
    return newest().chain();
  }

  public BackupName newest() {
    return backups.getLast();
  }

  public Optional<BackupName> last(Predicate<BackupName> wanted) {
    return backups.reversed().stream().filter(wanted).findFirst();
  }

  /// The backups whose state the usable ones can restore.
  public List<BackupName> restorable(Predicate<BackupName> usable) {
    var restorable = new ArrayList<BackupName>();
    for (BackupName name : backups) {
      boolean follows =
          !restorable.isEmpty() && name.afterRevision() <= restorable.getLast().revision();
      if ((name.isFull() || follows) && usable.test(name)) {
        restorable.add(name);
      }
    }
    return restorable;
  }

  /// Adds backups to `kept`, so that each delta in it can be restored if it could before.
  public void addWhatDeltasNeed(Set<BackupName> kept, Predicate<BackupName> usable) {
    // The last full backup, and the deltas since.
    var way = new ArrayList<BackupName>();
    long reached = -1;
    for (BackupName name : restorable(usable)) {
      if (name.isFull()) {
        way.clear();
      }
      way.add(name);
      if (kept.contains(name)) {
        if (!name.isFull() && name.afterRevision() > reached) {
          kept.addAll(way);
        }
        reached = name.revision();
      }
    }
  }

  /// Finds the shortest way to a revision. It starts at the newest full backup up to `upTo`, since
  /// the deltas that serve an older one serve that one too.
  ///
  /// @param upTo the last backup whose leases and accounts are wanted; not above `revision`
  public Optional<Route> route(long revision, BackupName upTo, Predicate<BackupName> usable) {
    BackupName base =
        last(name -> name.isFull() && !name.isAfter(upTo) && usable.test(name)).orElse(null);
    if (base == null) {
      return Optional.empty();
    }
    var deltas = new ArrayList<BackupName>();
    long reached = base.revision();
    for (BackupName name : backups.subList(backups.lastIndexOf(base) + 1, backups.size())) {
      boolean wanted = reached < revision || !name.isAfter(upTo);
      if (wanted && !name.isFull() && name.afterRevision() <= reached && usable.test(name)) {
        deltas.add(name);
        reached = name.revision();
      }
    }
    return reached < revision ? Optional.empty() : Optional.of(new Route(base, deltas));
  }
}
