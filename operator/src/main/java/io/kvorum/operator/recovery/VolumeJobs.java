package io.kvorum.operator.recovery;

import io.fabric8.kubernetes.client.KubernetesClient;
import io.kvorum.crds.BackupDestination;
import io.kvorum.crds.BootstrapSpec;
import io.kvorum.crds.Defaults;
import io.kvorum.crds.JobSpec;
import io.kvorum.crds.ObjectRef;
import io.kvorum.crds.RunPhase;
import io.kvorum.crds.StoreBackup;
import io.kvorum.crds.StoreBackupSchedule;
import io.kvorum.crds.StoreBackupScheduleSpec;
import io.kvorum.crds.StoreBackupStatus;
import io.kvorum.crds.StoreOperation;
import io.kvorum.crds.StoreOperationSpec;
import io.kvorum.operator.jobs.CtlJob;
import io.kvorum.operator.kubernetes.SavedStatus;
import io.kvorum.operator.model.Naming;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.operator.objects.MemberArguments;
import io.kvorum.operator.objects.PodTemplate;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// The Jobs that work on members' volumes: a restore, a recovery, and a look at a survivor.
public final class VolumeJobs {

  /// More revisions than a cluster writes in a week, so that no lost revision is used again.
  public static final long DEFAULT_BUMP = 1_000_000_000;

  private static final String SURVIVOR_MOUNT = "/mnt/survivor";
  private static final String SURVIVOR_DIR =
      PodTemplate.DATA_DIR.replace(PodTemplate.DATA_MOUNT, SURVIVOR_MOUNT);

  /// The Job, or the reason why there is none.
  public sealed interface Draft {

    record Ready(CtlJob job) implements Draft {}

    record Impossible(String why) implements Draft {}
  }

  private final KubernetesClient client;
  private final ClusterSettings settings;
  private final String namespace;

  public VolumeJobs(KubernetesClient client, ClusterSettings settings) {
    this.client = client;
    this.settings = settings;
    this.namespace = settings.naming().namespace();
  }

  /// The Job that fills a new member's volume. It may be repeated, also after it has succeeded.
  public Draft fill(Step.CreateJob step) {
    Draft draft = step.survivor().isEmpty() ? restore() : recovery(step);
    if (!(draft instanceof Draft.Ready(CtlJob job))) {
      return draft;
    }
    job.mountClaim(PodTemplate.DATA_VOLUME, step.member(), PodTemplate.DATA_MOUNT, false);
    job.flag("data-dir", PodTemplate.DATA_DIR);
    job.flag("work-dir", CtlJob.WORK_DIR);
    job.flag("name", step.member());
    job.flag("initial-cluster", step.member() + "=" + step.peerUrl());
    job.flag("initial-advertise-peer-urls", step.peerUrl());
    job.flag("initial-cluster-token", MemberArguments.token(settings));
    job.flag("if-missing", true);
    return job.refusal().<Draft>map(Draft.Impossible::new).orElse(draft);
  }

  /// The Job that reports what a member's volume holds, and cannot write to it.
  public CtlJob inspect(String member) {
    var job = new CtlJob(settings, null, List.of("inspect"));
    job.mountClaim("survivor", member, SURVIVOR_MOUNT, true);
    job.flag("data-dir", SURVIVOR_DIR);
    return job;
  }

  private Draft restore() {
    BootstrapSpec.Restore restore = Objects.requireNonNull(settings.restore());
    if (restore.backupRef() != null) {
      return restore(restore, Objects.requireNonNull(restore.backupRef().name()));
    }
    CtlJob job = restore(restore, Objects.requireNonNull(restore.destination()), restore.job());
    job.flag("cluster-id", restore.clusterID());
    return new Draft.Ready(job);
  }

  private Draft restore(BootstrapSpec.Restore restore, String name) {
    StoreBackup backup =
        client.resources(StoreBackup.class).inNamespace(namespace).withName(name).get();
    if (backup == null) {
      return new Draft.Impossible(
          "StoreBackup %s does not exist; correct spec.bootstrap.restore.backupRef"
              .formatted(name));
    }
    StoreBackupStatus status = SavedStatus.of(backup);
    if (status.phase() != RunPhase.SUCCEEDED) {
      return new Draft.Impossible(
          "StoreBackup %s has not succeeded; wait for it, or choose another".formatted(name));
    }
    CtlJob job =
        restore(
            restore,
            backup.getSpec().destination(),
            restore.job() == null ? backup.getSpec().job() : restore.job());
    job.flag("cluster-id", status.clusterID());
    job.flag("backup", restore.at() == null ? status.backupName() : null);
    return new Draft.Ready(job);
  }

  private CtlJob restore(
      BootstrapSpec.Restore restore, BackupDestination from, @Nullable JobSpec options) {
    String source = CtlJob.uri(from) + (restore.file() == null ? "" : "/" + restore.file());
    var job = new CtlJob(settings, options, List.of("restore", source));
    job.reach(from);
    if (restore.at() != null) {
      job.flag("revision", restore.at().revision());
      job.flag("time", restore.at().time());
    }
    bump(job, restore.bumpRevision());
    return job;
  }

  private Draft recovery(Step.CreateJob step) {
    StoreOperation operation =
        client
            .resources(StoreOperation.class)
            .inNamespace(namespace)
            .withName(step.request())
            .get();
    StoreOperationSpec.RecoverQuorum asked =
        operation == null
            ? null
            : Defaults.apply(operation.getSpec(), StoreOperationSpec.class).recoverQuorum();
    if (asked == null) {
      return new Draft.Impossible("StoreOperation " + step.request() + " no longer exists");
    }
    Optional<StoreBackupScheduleSpec> schedule =
        asked.saveTo() != null || asked.savePolicy() == StoreOperationSpec.SavePolicy.NEVER
            ? Optional.empty()
            : schedules(client, settings.naming()).stream().findFirst().map(each -> each.getSpec());
    var job =
        new CtlJob(
            settings,
            schedule.filter(_ -> asked.job() == null).map(each -> each.job()).orElse(asked.job()),
            List.of("restore", SURVIVOR_DIR));
    job.mountClaim("survivor", step.survivor(), SURVIVOR_MOUNT, true);
    job.flag("from-data-dir", true);
    job.flag("expect-cluster-id", asked.confirmClusterID());
    BackupDestination saveTo = schedule.map(each -> each.destination()).orElse(asked.saveTo());
    if (saveTo != null) {
      job.flag("save-to", CtlJob.uri(saveTo));
      job.reach(saveTo);
    }
    bump(job, asked.bumpRevision());
    return new Draft.Ready(job);
  }

  private static void bump(CtlJob job, long revisions) {
    if (revisions > 0) {
      job.flag("bump-revision", revisions);
      job.flag("mark-compacted", true);
    }
  }

  /// The cluster's schedules, by name.
  public static List<StoreBackupSchedule> schedules(KubernetesClient client, Naming naming) {
    return client
        .resources(StoreBackupSchedule.class)
        .inNamespace(naming.namespace())
        .list()
        .getItems()
        .stream()
        .filter(each -> new ObjectRef(naming.cluster()).equals(each.getSpec().clusterRef()))
        .sorted(Comparator.comparing(each -> each.getMetadata().getName()))
        .toList();
  }
}
