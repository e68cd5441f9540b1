package io.kvorum.plugin;

import io.kvorum.crds.BackupType;
import io.kvorum.crds.ConditionType;
import io.kvorum.crds.Finding;
import io.kvorum.crds.Reason;
import io.kvorum.crds.RunPhase;
import io.kvorum.crds.StoreBackup;
import io.kvorum.crds.StoreBackupSchedule;
import io.kvorum.crds.StoreBackupScheduleStatus;
import io.kvorum.crds.StoreCluster;
import io.kvorum.operator.backup.ScheduleSettings;
import io.kvorum.operator.kubernetes.ConditionList;
import io.kvorum.operator.kubernetes.SavedStatus;
import java.io.PrintWriter;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `kubectl kvorum backup`.
@Command(
    name = "backup",
    description = {
      "Make a backup now, to the destination of the cluster's schedule.",
      "The command creates a StoreBackup. The schedule's retention never deletes its data."
    })
final class BackupCommand implements Callable<Integer> {

  @Parameters(
      arity = "0..1",
      paramLabel = "CLUSTER",
      description = "Name of the StoreCluster. Optional if the namespace has only one.")
  @Nullable String name;

  @Option(
      names = "--schedule",
      paramLabel = "NAME",
      description =
          "StoreBackupSchedule whose destination to use. Optional if the cluster has only one.")
  @Nullable String schedule;

  @Option(
      names = "--type",
      paramLabel = "full|delta|verified",
      description = "What to do, as in a StoreBackup's spec.type. Default: full.")
  BackupType type = BackupType.FULL;

  @Mixin private final WaitOptions waiting = new WaitOptions();
  @Mixin private final OutputOption output = new OutputOption();

  private final PluginClient api;
  private final PrintWriter out;

  BackupCommand(PluginClient api, PrintWriter out) {
    this.api = api;
    this.out = out;
  }

  @Override
  public Integer call() throws InterruptedException {
    StoreCluster cluster = api.cluster(name);
    StoreBackup backup =
        api.client().resource(backup(cluster, schedule(api, cluster, schedule), type)).create();
    say("storebackup.kvorum.io/%s created".formatted(PluginClient.name(backup)));
    if (waiting.waitForEnd) {
      backup = follow(backup);
    }
    output.print(out, backup, "");
    if (SavedStatus.of(backup).phase() == RunPhase.FAILED) {
      throw new PluginException(
          "StoreBackup %s failed: %s".formatted(PluginClient.name(backup), message(backup)));
    }
    return 0;
  }

  static StoreBackup backup(StoreCluster cluster, StoreBackupSchedule schedule, BackupType type) {
    var wanted = new StoreBackup();
    wanted.setSpec(new ScheduleSettings(schedule).run(type));
    wanted.setMetadata(PluginClient.metadata(cluster, "backup"));
    return wanted;
  }

  static StoreBackupSchedule schedule(
      PluginClient api, StoreCluster cluster, @Nullable String schedule) {
    List<StoreBackupSchedule> all = api.schedules(cluster);
    List<StoreBackupSchedule> found =
        all.stream()
            .filter(each -> schedule == null || schedule.equals(PluginClient.name(each)))
            .toList();
    if (all.isEmpty()) {
      throw new PluginException(
          "StoreCluster %s has no StoreBackupSchedule; create one, or a StoreBackup with a destination"
              .formatted(PluginClient.name(cluster)));
    }
    if (found.size() != 1) {
      throw new PluginException(
          "use --schedule with one of the schedules of %s: %s"
              .formatted(
                  PluginClient.name(cluster),
                  all.stream().map(PluginClient::name).collect(Collectors.joining(", "))));
    }
    return found.getFirst();
  }

  private StoreBackup follow(StoreBackup created) throws InterruptedException {
    Instant limit = waiting.limit();
    String shown = "";
    while (Instant.now().isBefore(limit)) {
      StoreBackup backup = api.client().resource(created).get();
      if (backup == null) {
        throw new PluginException(
            "StoreBackup %s was deleted".formatted(PluginClient.name(created)));
      }
      RunPhase phase = Objects.requireNonNullElse(SavedStatus.of(backup).phase(), RunPhase.PENDING);
      if (!message(backup).equals(shown) && phase != RunPhase.FAILED) {
        shown = message(backup);
        say(phase.text() + ": " + shown);
      }
      if (phase.isFinal()) {
        return backup;
      }
      Polling.pause();
    }
    throw new PluginException(
        ("timed out waiting for StoreBackup %s, which is still in progress; check it with"
                + " kubectl get kvb %1$s -n %2$s, or cancel it with kubectl delete kvb %1$s -n %2$s")
            .formatted(PluginClient.name(created), api.namespace()));
  }

  private static String message(StoreBackup backup) {
    return ConditionList.finding(SavedStatus.of(backup).conditions(), ConditionType.READY)
        .map(Finding::message)
        .orElse("");
  }

  private void say(String line) {
    if (output.format == null) {
      out.println(line);
    }
  }

  /// The line of `kubectl kvorum status` about a schedule.
  static String line(StoreBackupSchedule schedule) {
    StoreBackupScheduleStatus status = schedule.getStatus();
    String start = "StoreBackupSchedule " + PluginClient.name(schedule) + ": ";
    if (status == null || status.conditions() == null) {
      return start + "the operator has not reported a status yet";
    }
    var parts = new ArrayList<String>();
    if (status.lastBackup() != null) {
      parts.add(
          "saved revision %d of %s"
              .formatted(status.lastBackup().revision(), status.lastBackup().time()));
      parts.add(
          status.verified() == null
              ? "not verified"
              : "verified revision %d at %s"
                  .formatted(status.verified().revision(), status.verified().time()));
    }
    ConditionList.finding(status.conditions(), ConditionType.READY)
        .filter(ready -> ready.reason() != Reason.BACKED_UP)
        .map(StatusView::line)
        .ifPresent(parts::add);
    return start + String.join("; ", parts);
  }
}
