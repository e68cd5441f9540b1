package io.kvorum.node.backup.catalog;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// The record that a timeline's cluster is now saved in another destination. Its name says where
/// the timeline ended, so it is void once the timeline goes on. Nothing has to be deleted for that,
/// which a locked bucket would not allow.
///
/// The cluster's own record is `after` a sequence number, and any scheduled backup voids it. That
/// of a copy at another site is `above` a revision: the original may idle on, and only a write
/// shows that it is still in use.
public final class Continuation {
  private static final Pattern OBJECT =
      Pattern.compile("continued/(after|above)-(\\d{1,18})-at-(\\d{1,18})");

  /// The password and the query of a URL.
  private static final Pattern SECRETS = Pattern.compile("(?<=://)[^/ ]*@|\\?\\S*");

  private Continuation() {}

  /// Where the backups of a timeline go on; empty if they have not moved, or have come back.
  public static Optional<String> of(Catalog catalog) {
    return catalog.objects().keySet().stream()
        .map(OBJECT::matcher)
        .filter(Matcher::matches)
        .map(Matcher::toMatchResult)
        .filter(parts -> !isVoid(parts, catalog.backups()))
        .max(Comparator.comparingLong(parts -> Long.parseLong(parts.group(3))))
        .map(parts -> catalog.directory().readText(parts.group()).strip());
  }

  private static boolean isVoid(MatchResult parts, List<BackupName> backups) {
    long end = Long.parseLong(parts.group(2));
    if (parts.group(1).equals("above")) {
      return backups.stream().anyMatch(name -> name.revision() > end);
    }
    // A single backup in a place that a schedule has left does not bring that schedule back.
    String nobody = BackupName.tag("");
    boolean isByHand = backups.stream().allMatch(name -> name.ownerTag().equals(nobody));
    return backups.stream()
        .filter(name -> isByHand || !name.ownerTag().equals(nobody))
        .anyMatch(name -> name.sequence() > end);
  }

  /// Adds the record to the timelines of a cluster, to those of the earlier ones at its site, and
  /// to the one whose last revision it was restored from. It may be repeated.
  ///
  /// @return the IDs of those timelines
  public static List<String> record(
      ArchiveListing listing, String clusterId, ArchiveWriter writer, String address, Instant now) {
    String text = SECRETS.matcher(address).replaceAll("");
    Timeline own = listing.ancestry().next(clusterId, writer);
    var left = new ArrayList<String>();
    for (Timeline timeline : listing.ancestry().saved().toList()) {
      Optional<String> end = end(timeline, own, writer);
      Catalog catalog = listing.catalog(timeline);
      if (end.isPresent() && !of(catalog).equals(Optional.of(text))) {
        String object = "continued/" + end.get() + "-at-" + Math.max(0, now.toEpochMilli());
        ClusterDirectory directory = catalog.directory();
        directory.requireCreated(directory.createText(object, text + "\n"), object);
      }
      end.ifPresent(_ -> left.add(timeline.id()));
    }
    return left;
  }

  /// Empty if the writer does not continue the timeline.
  private static Optional<String> end(Timeline timeline, Timeline own, ArchiveWriter writer) {
    if (timeline.sharesSiteWith(own)
        || (timeline.clusterId().equals(own.clusterId())
            && timeline.writer().equals(own.writer()))) {
      return Optional.of("after-" + timeline.sequence());
    }
    String lastState = timeline.id() + "/\\d+/" + timeline.revision() + "/\\d+";
    return writer.ancestors().stream().anyMatch(each -> each.matches(lastState))
        ? Optional.of("above-" + timeline.revision())
        : Optional.empty();
  }
}
