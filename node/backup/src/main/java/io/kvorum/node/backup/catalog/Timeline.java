package io.kvorum.node.backup.catalog;

import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// One directory of a destination: the backups of one history, by one writer. A cluster ID has
/// several if its volumes were cloned or put back.
///
/// @param writer empty if the first backup named none
/// @param site see [ArchiveWriter]
/// @param backups in [BackupName#ORDER]
/// @param isDrill whether a person has said so. It never counts as the newest then.
public record Timeline(
    String clusterId,
    int number,
    String writer,
    String site,
    List<BackupName> backups,
    List<Ancestor> ancestors,
    boolean isDrill,
    TimelineContents contents) {

  /// A cluster ID, and optionally the number of one of its timelines.
  public static final Pattern NAME = Pattern.compile("([0-9a-f]{1,16})(?:-([1-9]\\d{0,5}))?");

  public String id() {
    return clusterId + "-" + number;
  }

  public long sequence() {
    return backups.stream().mapToLong(BackupName::sequence).max().orElse(0);
  }

  public long revision() {
    return backups.stream().mapToLong(BackupName::revision).max().orElse(0);
  }

  /// Names the timeline as it is now. A person gives up this state, and no later write.
  public String end() {
    return id() + "/" + sequence() + "/" + revision();
  }

  /// What a restore reports of this timeline's site, or of its writer if the site is unknown. It is
  /// empty if both are. By it, a copy knows its parent's site in a destination that lacks the
  /// parent.
  public String location() {
    return locationOf(id());
  }

  /// The [#location] that another timeline would have at the site of this one.
  String locationOf(String timeline) {
    String place = site.isEmpty() ? writer : site;
    return place.isEmpty() ? "" : timeline + "/at/" + BackupName.tag(place);
  }

  /// Whether the clusters of two timelines cannot exist at once.
  boolean sharesSiteWith(Timeline other) {
    return sharesWriterWith(other) || (!site.isEmpty() && site.equals(other.site));
  }

  boolean sharesWriterWith(Timeline other) {
    return !writer.isEmpty() && writer.equals(other.writer);
  }

  /// The tags of the schedules that have made its backups.
  Set<String> owners() {
    return backups.stream()
        .map(BackupName::ownerTag)
        .filter(tag -> !tag.equals(BackupName.tag("")))
        .collect(Collectors.toSet());
  }

  /// What a person needs to choose between timelines.
  String describe() {
    return "%s (revision %d of %s%s%s)"
        .formatted(
            id(),
            backups.getLast().revision(),
            backups.getLast().time(),
            ancestors.stream()
                .filter(Ancestor::isParent)
                .findFirst()
                .map(each -> ", copied from " + each.timeline())
                .orElse(""),
            isDrill ? ", a drill" : "");
  }
}
