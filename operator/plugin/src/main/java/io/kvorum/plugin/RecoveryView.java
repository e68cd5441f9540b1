package io.kvorum.plugin;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.crds.Api;
import io.kvorum.crds.BootstrapSpec;
import io.kvorum.crds.StoreBackupSchedule;
import io.kvorum.crds.StoreBackupScheduleStatus;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreClusterStatus;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.operator.objects.PodPolicy;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The output of `recover`: what each volume and each schedule holds, and the ways back.
///
/// @param advice which of them has the newest data, and the commands for each way
record RecoveryView(
    String namespace,
    String name,
    String clusterID,
    List<Survivor> volumes,
    List<Backup> backups,
    List<String> advice) {

  private static final ObjectMapper JSON = new ObjectMapper();

  /// A member's volume: its content, or why that is not known.
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record Survivor(
      String member, @Nullable Content content, @Nullable String problem, boolean gone) {
    Survivor(String member, @Nullable Content content, @Nullable String problem) {
      this(member, content, problem, false);
    }

    static Survivor gone(String member) {
      return new Survivor(member, null, "its volume is gone", true);
    }

    static Survivor of(String member, JsonNode result) {
      return new Survivor(
          member,
          new Content(
              result.path("clusterID").asText(),
              result.path("lastTerm").asLong(),
              result.path("lastIndex").asLong(),
              result.path("revision").asLong(),
              result.path("time").asText()),
          result.path("corrupt").asBoolean()
              ? "it has a CORRUPT alarm: its keys differ from the other members'"
              : null);
    }
  }

  /// The end of a member's log, and the store's revision and time there.
  record Content(String clusterID, long term, long index, long revision, String time) {}

  /// The newest or the newest verified backup of a schedule.
  record Backup(String schedule, boolean verified, long revision, String time) {}

  /// `schedules` is empty if the caller may not read them.
  static RecoveryView of(
      StoreCluster cluster,
      long highestRevision,
      List<Survivor> volumes,
      Optional<List<StoreBackupSchedule>> schedules) {
    StoreClusterStatus status =
        Objects.requireNonNullElse(cluster.getStatus(), StoreClusterStatus.EMPTY);
    String id =
        Stream.concat(
                Stream.ofNullable(status.clusterID()),
                volumes.stream()
                    .flatMap(each -> Stream.ofNullable(each.content()))
                    .map(Content::clusterID))
            .findFirst()
            .orElse("");
    List<StoreBackupSchedule> own =
        schedules.orElse(List.of()).stream()
            .filter(each -> each.getStatus() != null && id.equals(each.getStatus().clusterID()))
            .toList();
    List<Survivor> checked = volumes.stream().map(each -> checked(each, id, status)).toList();
    var view =
        new RecoveryView(
            cluster.getMetadata().getNamespace(),
            PluginClient.name(cluster),
            id,
            checked,
            own.stream().flatMap(RecoveryView::backups).toList(),
            List.of());
    List<String> advice =
        view.advise(
            status,
            highestRevision,
            own,
            ClusterSettings.of(cluster, PodPolicy.DEFAULT).spec().service().name() != null);
    if (schedules.isEmpty()) {
      advice.add("You have no permission to list StoreBackupSchedules, so no backup is shown.");
    }
    return new RecoveryView(view.namespace, view.name, id, checked, view.backups, advice);
  }

  private static Survivor checked(Survivor volume, String id, StoreClusterStatus status) {
    Content content = volume.content();
    if (content != null && !content.clusterID().equals(id)) {
      return new Survivor(
          volume.member(), content, "it holds the data of cluster " + content.clusterID());
    }
    boolean isMember =
        StatusView.members(status).stream().anyMatch(each -> volume.member().equals(each.name()));
    return content == null || isMember
        ? volume
        : new Survivor(volume.member(), content, "it is no longer a member");
  }

  private static Stream<Backup> backups(StoreBackupSchedule schedule) {
    StoreBackupScheduleStatus status = schedule.getStatus();
    String name = PluginClient.name(schedule);
    return Stream.concat(
        Stream.ofNullable(status.lastBackup())
            .map(last ->
                new Backup(name, false, number(last.revision()), StatusView.cell(last.time()))),
        Stream.ofNullable(status.verified())
            .map(verification ->
                new Backup(
                    name,
                    true,
                    number(verification.revision()),
                    StatusView.cell(verification.time()))));
  }

  private static long number(@Nullable Long revision) {
    return Objects.requireNonNullElse(revision, 0L);
  }

  /// The best survivor is the one that Raft would elect: a longer log of an older term may end in
  /// entries that were overwritten.
  private Optional<Survivor> best() {
    return volumes.stream()
        .filter(each -> each.problem() == null)
        .max(
            Comparator.comparingLong((Survivor each) -> content(each).term())
                .thenComparingLong(each -> content(each).index()));
  }

  private static Content content(Survivor readable) {
    return Objects.requireNonNull(readable.content());
  }

  private List<String> advise(
      StoreClusterStatus status,
      long highestRevision,
      List<StoreBackupSchedule> schedules,
      boolean namesItsService) {
    var lines = new ArrayList<String>();
    if (status.hasQuorum()) {
      lines.add("The cluster has a quorum, so a recovery would be rejected.");
      return lines;
    }
    Optional<Survivor> best = best();
    Optional<Backup> newest = backups.stream().max(Comparator.comparingLong(Backup::revision));
    long kept = best.map(each -> content(each).revision()).orElse(0L);
    long saved = newest.map(Backup::revision).orElse(0L);
    if (best.isEmpty() && newest.isEmpty()) {
      lines.add("No volume could be read, and no schedule reports a backup of this cluster.");
      return lines;
    }
    lines.add(
        "%s has the newest data: revision %d. Going on from it loses any later writes, so first try to bring a quorum back."
            .formatted(
                best.filter(_ -> kept >= saved).map(Survivor::member).orElse("The newest backup"),
                Math.max(kept, saved)));
    volumes.stream()
        .filter(each -> each.content() == null && !each.gone())
        .forEach(each -> lines.add(each.member() + " was not read, and may have newer data."));
    if (highestRevision > Math.max(kept, saved)) {
      lines.add("The operator has seen revision %d.".formatted(highestRevision));
    }
    best.ifPresent(survivor -> lines.addAll(byRecovery(survivor)));
    schedules.stream()
        .filter(each -> newest.map(Backup::schedule).orElse("").equals(PluginClient.name(each)))
        .forEach(schedule -> lines.addAll(byRestore(schedule, namesItsService)));
    return lines;
  }

  private List<String> byRecovery(Survivor survivor) {
    return List.of(
        "To continue from %s:".formatted(survivor.member()),
        "  kubectl kvorum recover %s -n %s --survivor %s --confirm-cluster-id %s"
            .formatted(name, namespace, survivor.member(), clusterID));
  }

  /// A second cluster, so that no step of this way touches the old volumes.
  private List<String> byRestore(StoreBackupSchedule schedule, boolean namesItsService) {
    var restore =
        new BootstrapSpec.Restore(
            null,
            schedule.getSpec().destination(),
            clusterID,
            null,
            null,
            BootstrapSpec.IfEmpty.FAIL,
            Api.DEFAULT_BUMP,
            null,
            schedule.getSpec().job());
    var patch = JSON.createArrayNode();
    ObjectNode metadata = patch.addObject().put("op", "add").put("path", "/metadata");
    metadata.putObject("value").put("name", name + "-restored");
    // The old cluster keeps its Service.
    if (namesItsService) {
      patch.addObject().put("op", "remove").put("path", "/spec/service/name");
    }
    patch
        .addObject()
        .put("op", "add")
        .put("path", "/spec/bootstrap")
        .set("value", JSON.valueToTree(new BootstrapSpec(restore, null)));
    return List.of(
        "To restore the newest backup into the new cluster %s-restored:".formatted(name),
        "  kubectl patch kvc %s -n %s --dry-run=client -o yaml --type json -p '%s' | kubectl create -n %2$s -f -"
            .formatted(name, namespace, patch.toString().replace("'", "'\\''")));
  }

  String text() {
    var rows = new ArrayList<List<String>>();
    rows.add(List.of("SOURCE", "TERM", "INDEX", "REVISION", "TIME", "NOTE"));
    volumes.forEach(volume -> rows.add(row(volume)));
    for (Backup backup : backups) {
      String note = backup.verified() ? "newest verified backup" : "newest backup";
      rows.add(
          List.of(
              "schedule/" + backup.schedule(),
              "-",
              "-",
              "" + backup.revision(),
              backup.time(),
              note));
    }
    return "%s/%s has the cluster ID %s\n\n%s\n%s\n"
        .formatted(namespace, name, clusterID, OutputOption.table(rows), String.join("\n", advice));
  }

  private static List<String> row(Survivor volume) {
    Content content = volume.content();
    String note = Objects.requireNonNullElse(volume.problem(), "");
    return content == null
        ? List.of(volume.member(), "-", "-", "-", "-", note)
        : List.of(
            volume.member(),
            "" + content.term(),
            "" + content.index(),
            "" + content.revision(),
            content.time().isEmpty() ? "-" : content.time(),
            note);
  }
}
