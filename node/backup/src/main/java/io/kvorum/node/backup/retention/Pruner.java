package io.kvorum.node.backup.retention;

import io.kvorum.node.backup.ArchiveException;
import io.kvorum.node.backup.ArchiveException.Reason;
import io.kvorum.node.backup.catalog.Ancestor;
import io.kvorum.node.backup.catalog.BackupChain;
import io.kvorum.node.backup.catalog.BackupName;
import io.kvorum.node.backup.catalog.Catalog;
import io.kvorum.node.backup.destination.StoredObject;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Deletes backups. A manifest goes before its data, so a run that is killed leaves no backup that
/// counts but cannot be read.
///
/// @param onDeleted gets the URI of each backup as soon as it is deleted
public record Pruner(Catalog catalog, Consumer<String> onDeleted) {

  /// No run takes this long, so what one left before that is abandoned.
  private static final Duration ABANDONED = Duration.ofDays(1);

  public Pruner(Catalog catalog) {
    this(catalog, _ -> {});
  }

  /// Deletes what the policy does not keep, and what killed runs left.
  public void apply(RetentionPolicy policy, String owner) {
    // A full backup whose manifest is damaged must not count as kept.
    catalog.backups().stream().filter(BackupName::isFull).forEach(catalog::manifest);
    Set<BackupName> spared = spared(policy, BackupName.tag(owner));
    var locked = new HashSet<BackupName>();
    // A locked delta keeps its base, so each one changes the plan.
    int lockedBefore;
    do {
      lockedBefore = locked.size();
      var plan =
          new RetentionPlan(catalog.backups(), catalog::isSound, BackupName.tag(owner), policy);
      for (BackupName name : plan.deletions(locked)) {
        if (!spared.contains(name) && !delete(name)) {
          locked.add(name);
          break;
        }
      }
    } while (locked.size() > lockedBefore);
    removeLeftovers(spared, BackupName.tag(owner));
  }

  /// The full backups that are damaged or have no manifest, but that the policy would keep if they
  /// were sound. Such a file may still restore by itself.
  private Set<BackupName> spared(RetentionPolicy policy, String ownerTag) {
    var doubted = new HashSet<>(catalog.orphans());
    catalog.backups().stream().filter(name -> !catalog.isSound(name)).forEach(doubted::add);
    doubted.removeIf(name -> !name.isFull() || !catalog.objects().containsKey(name.dataObject()));
    var all = new HashSet<>(catalog.backups());
    all.addAll(doubted);
    new RetentionPlan(List.copyOf(all), _ -> true, ownerTag, policy)
        .deletions(Set.of())
        .forEach(doubted::remove);
    return doubted;
  }

  /// Deletes a backup, and the deltas that cannot be restored without it.
  ///
  /// @param id the run that must have made all of them, or empty
  /// @return how many backups it deleted
  public int deleteWithDeltas(BackupName name, String id) {
    if (!id.isEmpty() && !name.idTag().equals(BackupName.tag(id))) {
      throw new ArchiveException(
          Reason.DESTINATION_IN_USE,
          "another run than %s made %s, so it stays"
              .formatted(id, catalog.directory().uri(name.dataObject())));
    }
    BackupChain chain = catalog.chain(name.chain());
    var doomed = new HashSet<>(chain.restorable(_ -> true));
    chain.restorable(other -> !other.equals(name)).forEach(doomed::remove);
    doomed.add(name);
    if (!id.isEmpty() && doomed.stream().anyMatch(each -> !each.idTag().equals(name.idTag()))) {
      throw new ArchiveException(
          Reason.DESTINATION_IN_USE,
          "the deltas of other runs need %s, so it stays"
              .formatted(catalog.directory().uri(name.dataObject())));
    }
    return deleteOrFail(doomed);
  }

  /// Deletes an owner's backups and its claim. Others' backups stay, with all that they need.
  ///
  /// @param owner empty to delete everybody's
  /// @return how many backups it deleted
  public int deleteAll(String owner) {
    var kept = new HashSet<BackupName>();
    if (!owner.isEmpty()) {
      catalog.requireNoOtherOwner(owner);
      Stream.concat(catalog.backups().stream(), catalog.orphans().stream())
          .filter(name -> !name.ownerTag().equals(BackupName.tag(owner)))
          .forEach(kept::add);
      catalog.chains().forEach(chain -> chain.addWhatDeltasNeed(kept, _ -> true));
    }
    var doomed = new HashSet<>(catalog.backups());
    doomed.removeAll(kept);
    int deleted = deleteOrFail(doomed);
    for (String object : catalog.objects().keySet()) {
      Optional<BackupName> backup = Catalog.backupOf(object);
      boolean isLeftover =
          backup
              .map(name -> !doomed.contains(name) && !kept.contains(name))
              .orElse(kept.isEmpty() || object.startsWith(Catalog.OWNER));
      if (isLeftover && !isRecord(object)) {
        var _ = catalog.directory().delete(object);
      }
    }
    return deleted;
  }

  /// Whether an object outlasts the backups. Later timelines are linked through the ancestors, and
  /// a writer must not fall back to a timeline that it has forked from.
  private boolean isRecord(String object) {
    return object.startsWith(Ancestor.DIRECTORY)
        || (object.equals(Catalog.WRITER)
            && (catalog.directory().number() > 1
                || catalog.objects().keySet().stream()
                    .anyMatch(each -> each.startsWith(Ancestor.DIRECTORY))));
  }

  private int deleteOrFail(Set<BackupName> doomed) {
    int before = catalog.backups().size();
    for (BackupName name : doomed.stream().sorted(BackupName.ORDER.reversed()).toList()) {
      if (!delete(name)) {
        throw new ArchiveException(
            Reason.ACCESS_DENIED,
            "%s is locked against deletion; try again when its lock has ended"
                .formatted(catalog.directory().uri(name.manifestObject())));
      }
    }
    return before - catalog.backups().size();
  }

  /// Deletes a backup, unless its manifest is locked. Locked data stays as an orphan.
  ///
  /// A backup of a later format ends the work with an error. Callers delete a delta before what it
  /// needs, so that stays too.
  public boolean delete(BackupName name) {
    catalog.requireKnownFormat(name);
    if (!catalog.directory().delete(name.manifestObject())) {
      return false;
    }
    catalog.forget(name);
    onDeleted.accept(catalog.directory().uri(name.dataObject()));
    if (catalog.directory().delete(name.dataObject())) {
      catalog.objects().remove(name.dataObject());
    }
    if (catalog.objects().containsKey(name.damageObject())) {
      var _ = catalog.directory().delete(name.damageObject());
    }
    return true;
  }

  /// Removes orphans, used sequence numbers, and the notes on chains that are gone.
  ///
  /// An orphan may be an upload whose manifest is about to come, or a backup whose manifest
  /// somebody removed. So it must be old by the destination's own clock, and older by sequence
  /// number than all of the owner's full backups.
  private void removeLeftovers(Set<BackupName> spared, String ownerTag) {
    List<BackupName> left = catalog.backups();
    List<BackupName> fulls =
        left.stream()
            .filter(name -> name.isFull() && name.ownerTag().equals(ownerTag))
            .sorted(BackupName.ORDER)
            .toList();
    if (fulls.isEmpty()) {
      return;
    }
    Instant limit = modified(fulls.getLast().manifestObject()).minus(ABANDONED);
    long oldest = fulls.stream().mapToLong(BackupName::sequence).min().orElseThrow();
    Set<Long> chains = left.stream().map(BackupName::chain).collect(Collectors.toSet());
    var leftovers = new ArrayList<String>();
    catalog.orphans().stream()
        .filter(name -> name.ownerTag().equals(ownerTag) && name.sequence() < oldest)
        .filter(name -> !spared.contains(name))
        .forEach(name -> leftovers.add(name.dataObject()));
    for (String object : catalog.objects().keySet()) {
      long number = Catalog.number(object);
      if ((object.startsWith(Catalog.SEQUENCE) && number < fulls.getLast().sequence())
          || (object.startsWith(Catalog.ENDED) && !chains.contains(number))) {
        leftovers.add(object);
      }
    }
    for (String object : leftovers) {
      // Those after a locked one are younger, and so locked too.
      if (modified(object).isBefore(limit) && !catalog.directory().delete(object)) {
        break;
      }
    }
    catalog.directory().abortUploads(ABANDONED);
  }

  private Instant modified(String object) {
    return Optional.ofNullable(catalog.objects().get(object))
        .map(StoredObject::modified)
        .orElseThrow();
  }
}
