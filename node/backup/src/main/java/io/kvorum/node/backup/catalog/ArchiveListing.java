package io.kvorum.node.backup.catalog;

import io.kvorum.node.backup.ArchiveException;
import io.kvorum.node.backup.ArchiveException.Reason;
import io.kvorum.node.backup.destination.Destination;
import io.kvorum.node.backup.destination.StoredObject;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.stream.Stream;

/// All timelines of a destination. Other directories are not listed.
public final class ArchiveListing {
  private final Destination destination;
  private final Map<String, Catalog> catalogs = new TreeMap<>();

  public ArchiveListing(Destination destination) {
    this.destination = destination;
    for (String name : destination.directories()) {
      ClusterDirectory.parse(destination, name)
          .filter(directory -> directory.name().equals(name))
          .map(ClusterDirectory::list)
          .filter(catalog -> !catalog.objects().isEmpty())
          .ifPresent(catalog -> catalogs.put(catalog.directory().timeline(), catalog));
    }
  }

  /// The timelines, with what this run has added or deleted.
  public Ancestry ancestry() {
    return new Ancestry(catalogs.values().stream().map(Catalog::timeline).toList());
  }

  /// The highest revision of any backup; 0 if there is none.
  ///
  /// @param wanted as for [#find]. A drill counts only if this names it.
  public long highestRevision(String wanted) {
    return ancestry()
        .saved()
        .filter(each -> !each.isDrill() || List.of(each.clusterId(), each.id()).contains(wanted))
        .mapToLong(Timeline::revision)
        .max()
        .orElse(0);
  }

  public Catalog catalog(Timeline timeline) {
    return catalogs.computeIfAbsent(
        timeline.id(),
        _ ->
            new Catalog(
                new ClusterDirectory(destination, timeline.clusterId(), timeline.number()),
                List.of()));
  }

  /// The catalog to add backups to. A timeline of the same cluster that cannot be read may be the
  /// writer's own, so no other begins in its place.
  public Catalog open(Timeline own, ArchiveWriter.Purpose purpose, List<Ancestor> newAncestors) {
    catalogs.values().stream()
        .filter(each -> each.directory().clusterId().equals(own.clusterId()))
        .forEach(Catalog::requireReadable);
    Catalog catalog = catalog(own);
    catalog.open(own, purpose, newAncestors);
    return catalog;
  }

  /// Why a timeline that [#find] has chosen may not be the newest. A lost manifest can hide a fork,
  /// and looks like a killed run.
  public List<String> doubts(Catalog found, String wanted) {
    var doubts = new ArrayList<String>();
    List<String> missing =
        ancestry().missingOriginals(found.timeline()).stream()
            .map(Ancestor::timeline)
            .distinct()
            .limit(Ancestry.MAX_SHOWN)
            .toList();
    if (wanted.isEmpty() && !missing.isEmpty()) {
      doubts.add(
          "timeline %s is a copy of %s, whose backups are not in this destination; that is to be expected after a move to a new place and destination, and otherwise these may be the backups of a drill, so check the data"
              .formatted(found.directory().timeline(), String.join(", ", missing)));
    }
    catalogs.values().stream()
        .filter(other -> !other.equals(found) && !other.timeline().isDrill())
        .filter(other -> wanted.isEmpty() || wanted.equals(other.directory().clusterId()))
        .flatMap(other ->
            other.lastUpload().filter(other.orphans()::contains).stream()
                .map(name -> other.directory().uri(name.dataObject())))
        .forEach(uri -> doubts.add(uri + " has no manifest, and may hold writes of a fork"));
    return doubts;
  }

  /// Returns a catalog with at least one backup.
  ///
  /// @param wanted a timeline, a cluster ID for the newest of its timelines, or empty for the
  ///   newest of all
  public Catalog find(String wanted) {
    Ancestry all = ancestry();
    if (all.saved().findAny().isEmpty()) {
      throw new ArchiveException(
          Reason.NO_BACKUP,
          ("%s holds no finished backup; give the address that `ctl backup` was given, without"
                  + " the cluster's ID")
              .formatted(destination.uri("")));
    }
    List<Timeline> named = named(wanted);
    List<Timeline> candidates = all.candidates(named::contains);
    // Without a candidate, only drills and empty stores are left. A drill must be named.
    List<Timeline> found = candidates.isEmpty() ? named : candidates;
    if (found.size() == 1 && !(found.getFirst().isDrill() && wanted.isEmpty())) {
      return requireManifest(catalog(found.getFirst()));
    }
    if (found.isEmpty()) {
      throw choice(Reason.NO_BACKUP, "no backup of " + wanted, all.saved().toList());
    }
    if (found.stream().allMatch(all::isEmpty)) {
      throw noData(found);
    }
    throw choice(
        Reason.AMBIGUOUS_CLUSTER,
        candidates.isEmpty() ? "only drills" : "several timelines that may be the newest",
        found);
  }

  private ArchiveException noData(List<Timeline> empty) {
    return choice(
        Reason.NO_BACKUP,
        "only backups of a store that no client had written to, so check the address",
        empty);
  }

  private ArchiveException choice(Reason reason, String holds, List<Timeline> timelines) {
    return new ArchiveException(
        reason,
        "%s holds %s; choose a timeline (--cluster-id): %s"
            .formatted(destination.uri(""), holds, Ancestry.describe(timelines)));
  }

  /// Whether the destination has nothing that may be a backup, apart from those of empty stores.
  public boolean hasNoData() {
    Ancestry all = ancestry();
    List<String> empty =
        all.saved()
            .filter(all::isEmpty)
            .map(each -> catalog(each).directory().name() + "/")
            .toList();
    return destination.list("").stream()
        .map(StoredObject::name)
        .filter(name -> empty.stream().noneMatch(name::startsWith))
        .noneMatch(name -> name.matches(".*(/(full|delta|manifests)/.*|\\.db)"));
  }

  /// The timeline that had begun last at a time, apart from drills. Each restore begins one, so it
  /// has the state of that time if any has.
  public Optional<Timeline> timelineAt(Instant time) {
    return ancestry()
        .saved()
        .filter(each -> !each.isDrill() && !each.backups().getFirst().time().isAfter(time))
        .max(Comparator.comparing(each -> each.backups().getFirst().time()));
  }

  /// The timelines with a backup that have this name or cluster ID; all of them if it is empty.
  public List<Timeline> named(String wanted) {
    return ancestry()
        .saved()
        .filter(each -> List.of("", each.clusterId(), each.id()).contains(wanted))
        .toList();
  }

  /// Like [#find], but an empty store must be named, and one side of a fork does not become the
  /// newest by the loss of the other.
  public Catalog findToRestore(String wanted) {
    Catalog found = find(wanted);
    if (wanted.isEmpty() && ancestry().isEmpty(found.timeline())) {
      throw noData(List.of(found.timeline()));
    }
    for (Ancestor parent : ancestry().missingOriginals(found.timeline())) {
      String rival = parent.timeline();
      if (parent.kind() == Ancestor.Kind.OTHER_SITE
          && found.timeline().ancestors().contains(parent)
          && (wanted.isEmpty() || rival.startsWith(wanted + "-"))) {
        throw new ArchiveException(
            Reason.AMBIGUOUS_CLUSTER,
            "%s has lost the backups of %s, and its copy may be a drill; put them back, or choose the copy (--cluster-id): %s"
                .formatted(destination.uri(""), rival, found.timeline().describe()));
      }
    }
    return found;
  }

  /// Like [#findToRestore], for a running cluster whose owner has named no timeline. Its own last
  /// backup may not be the newest data. If it has begun empty beside the real backups, those are.
  ///
  /// @param revision the one to restore; empty for the newest
  public Catalog findInPlace(String clusterId, OptionalLong revision) {
    Catalog found = findToRestore(clusterId);
    Timeline own = found.timeline();
    Ancestry all = ancestry();
    List<Timeline> forks = all.forks(own);
    if (revision.orElse(own.revision()) != own.revision()
        || (forks.isEmpty() && !all.isEmpty(own))) {
      return found;
    }
    if (all.isEmpty(own) && forks.size() == 1 && revision.isEmpty()) {
      return findToRestore(forks.getFirst().id());
    }
    List<Timeline> others = forks.isEmpty() ? all.candidates() : forks;
    throw others.isEmpty()
        ? noData(List.of(own))
        : choice(
            Reason.AMBIGUOUS_CLUSTER,
            "other data beside this cluster's timeline " + own.id(),
            Stream.concat(others.stream(), Stream.of(own)).toList());
  }

  private static Catalog requireManifest(Catalog catalog) {
    if (catalog.newest().isPresent()) {
      return catalog;
    }
    BackupName full = catalog.timeline().backups().getLast();
    throw new ArchiveException(
        Reason.DAMAGED,
        ("%s is missing, and no other manifest is there. Put the manifests back from a copy, or"
                + " restore revision %d from the file %s")
            .formatted(
                catalog.directory().uri(full.manifestObject()),
                full.revision(),
                catalog.directory().uri(full.dataObject())));
  }
}
