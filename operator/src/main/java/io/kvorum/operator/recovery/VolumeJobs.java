package io.kvorum.operator.recovery;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.kvorum.crds.Api;
import io.kvorum.crds.BackupDestination;
import io.kvorum.crds.BootstrapSpec;
import io.kvorum.crds.Defaults;
import io.kvorum.crds.JobSpec;
import io.kvorum.crds.ObjectRef;
import io.kvorum.crds.RestoredData;
import io.kvorum.crds.RunPhase;
import io.kvorum.crds.StoreBackup;
import io.kvorum.crds.StoreBackupSchedule;
import io.kvorum.crds.StoreBackupScheduleSpec;
import io.kvorum.crds.StoreBackupStatus;
import io.kvorum.crds.StoreMember;
import io.kvorum.crds.StoreOperation;
import io.kvorum.crds.StoreOperationSpec;
import io.kvorum.operator.jobs.CtlJob;
import io.kvorum.operator.kubernetes.Pages;
import io.kvorum.operator.kubernetes.SavedStatus;
import io.kvorum.operator.kubernetes.StoreStates;
import io.kvorum.operator.model.ClusterRecord;
import io.kvorum.operator.model.Naming;
import io.kvorum.operator.model.RecoveryRecord;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.objects.ClusterObjects;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.operator.objects.Labels;
import io.kvorum.operator.objects.MemberArguments;
import io.kvorum.operator.objects.PodTemplate;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// The Jobs that work on members' volumes: a restore, a recovery, and an inspection of a survivor.
public final class VolumeJobs {

  private static final String FOR_ETCD = CtlJob.WORK_DIR + "/member";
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
    Draft draft = step.request().isEmpty() ? bootstrap() : operation(step);
    if (!(draft instanceof Draft.Ready(CtlJob job))) {
      return draft;
    }
    job.mountClaim(PodTemplate.DATA_VOLUME, step.member(), PodTemplate.DATA_MOUNT, false);
    job.flag("data-dir", settings.runsEtcd() ? FOR_ETCD : PodTemplate.DATA_DIR);
    job.flag("work-dir", CtlJob.WORK_DIR);
    var member =
        new TreeMap<>(
            Map.of(
                "name",
                step.member(),
                "initial-cluster",
                step.member() + "=" + step.peerUrl(),
                "initial-advertise-peer-urls",
                step.peerUrl(),
                "initial-cluster-token",
                MemberArguments.token(settings)));
    member.forEach(job::flag);
    if (settings.runsEtcd()) {
      // Only etcd's own tool writes its data directory. The IDs are the same as ctl's.
      job.flag("for-etcd", PodTemplate.DATA_DIR);
      var words =
          new ArrayList<>(
              List.of(
                  settings.spec().version().matches("v?3\\.4(\\D.*)?") ? "etcdctl" : "etcdutl",
                  "snapshot",
                  "restore",
                  FOR_ETCD + ".db",
                  "--data-dir=" + PodTemplate.DATA_DIR));
      member.forEach((flag, value) -> words.add("--" + flag + "=" + value));
      job.thenInEtcdImage(words);
    }
    job.flag("drop-managed-users", settings.hasAdminPort() ? null : true);
    if (settings.wantsAuth() && !settings.hasAdminPort()) {
      job.resetAccounts();
    }
    job.flag("fence", step.keepsFence() ? true : null);
    job.flag("if-missing", true);
    job.placeAsMember(step.nodesOfOldMembers());
    return job.rejection().<Draft>map(Draft.Impossible::new).orElse(draft);
  }

  /// The Job that reports what a member's volume holds, and cannot write to it.
  public CtlJob inspect(String member) {
    var job = new CtlJob(settings, null, List.of("inspect"));
    job.mountClaim("survivor", member, SURVIVOR_MOUNT, true);
    job.flag("data-dir", SURVIVOR_DIR);
    job.placeOnNodesOfMembers();
    return job;
  }

  private Draft bootstrap() {
    return settings.restore() == null ? importFrom() : restore(settings.restore());
  }

  private Draft importFrom() {
    BootstrapSpec.Import source = settings.importFrom();
    if (source == null) {
      return new Draft.Impossible("the StoreCluster has no spec.bootstrap.importFrom");
    }
    var job =
        new CtlJob(
            settings, source.job(), List.of("restore", String.join(",", source.endpoints())));
    job.reach(source);
    job.flag("from-store", true);
    job.flag("max-bytes", settings.quotaBytes());
    return new Draft.Ready(job);
  }

  private Draft restore(BootstrapSpec.Restore restore) {
    if (restore.backupRef() != null) {
      return restore(restore, Objects.requireNonNull(restore.backupRef().name()));
    }
    CtlJob job = restore(restore, Objects.requireNonNull(restore.destination()), restore.job());
    job.flag("cluster-id", restore.clusterID());
    job.flag(
        "or-empty",
        (restore.ifEmpty() == BootstrapSpec.IfEmpty.START_EMPTY && restore.clusterID() == null)
            ? true
            : null);
    return new Draft.Ready(job);
  }

  private Draft restore(BootstrapSpec.Restore restore, String name) {
    StoreBackup backup = backup(name);
    if (backup == null) {
      return new Draft.Impossible(
          "StoreBackup %s does not exist; correct backupRef".formatted(name));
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
    job.flag("cluster-id", status.timeline());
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
    job.flag("old-accounts", restore.accounts() == BootstrapSpec.Accounts.OLD ? true : null);
    return job;
  }

  private Draft operation(Step.CreateJob step) {
    StoreOperation operation =
        client
            .resources(StoreOperation.class)
            .inNamespace(namespace)
            .withName(step.request())
            .get();
    StoreOperationSpec spec =
        operation == null ? null : Defaults.apply(operation.getSpec(), StoreOperationSpec.class);
    if (spec != null && spec.restore() != null) {
      StoreOperationSpec.Restore asked = spec.restore();
      return asked.reimport() ? importFrom() : inPlace(step, asked);
    }
    return spec == null || spec.recoverQuorum() == null
        ? new Draft.Impossible("StoreOperation " + step.request() + " no longer exists")
        : recovery(step, spec.recoverQuorum());
  }

  /// The revision rises above the present one, whatever is written until the old members stop.
  private Draft inPlace(Step.CreateJob step, StoreOperationSpec.Restore asked) {
    Draft draft =
        asked.claimName() != null ? fromClaim(asked.claimName(), asked) : fromBackups(step, asked);
    if (draft instanceof Draft.Ready(CtlJob job)) {
      ClusterRecord record =
          StoreStates.read(
                  StoreStates.get(client, namespace, settings.naming().cluster()),
                  settings.uid(),
                  ClusterRecord.class)
              .orElseThrow();
      RecoveryRecord recovery = Objects.requireNonNull(record.origin().recovery());
      job.flag("writer", settings.uid());
      job.flag("bump-from", recovery.highestRevision());
      // A Job reaches only one destination, so the leader tells what the schedule's would.
      if (asked.accounts() != BootstrapSpec.Accounts.OLD
          && !step.survivor().isEmpty()
          && bypassesSchedule(asked)) {
        job.connect(List.of(step.survivor()), asked.confirmClusterID());
        job.flag("running-accounts", true);
        record
            .origin()
            .latestData()
            .map(RestoredData::ancestors)
            .ifPresent(ancestors -> job.flag("ancestors", String.join(",", ancestors)));
      }
    }
    return draft;
  }

  /// Whether a restore reads another destination than the one that the cluster is saved in.
  private boolean bypassesSchedule(StoreOperationSpec.Restore asked) {
    return Optional.ofNullable(asked.backupRef())
        .map(ref -> backup(Objects.requireNonNull(ref.name())))
        .map(backup -> backup.getSpec().destination())
        .or(() -> Optional.ofNullable(asked.destination()))
        .map(CtlJob::location)
        .flatMap(from ->
            choice(asked.confirmClusterID())
                .newest()
                .filter(each -> !CtlJob.location(each.getSpec().destination()).equals(from)))
        .isPresent();
  }

  private ScheduleChoice choice(String clusterId) {
    return new ScheduleChoice(schedules(client, settings.naming()), clusterId);
  }

  private @Nullable StoreBackup backup(String name) {
    return client.resources(StoreBackup.class).inNamespace(namespace).withName(name).get();
  }

  /// The claim has the accounts of its time, and the schedule's backups have the present ones.
  private Draft fromClaim(String name, StoreOperationSpec.Restore asked) {
    HasMetadata claim = keptClaim(name).orElse(null);
    if (claim == null) {
      return new Draft.Impossible(notKept(name));
    }
    Optional<StoreBackupScheduleSpec> schedule =
        asked.accounts() == BootstrapSpec.Accounts.OLD
            ? Optional.empty()
            : choice(asked.confirmClusterID()).newest().map(each -> each.getSpec());
    CtlJob job =
        fromVolume(
            name,
            schedule.filter(_ -> asked.job() == null).map(each -> each.job()).orElse(asked.job()),
            claim.getMetadata().getLabels().get(Labels.FORMER_CLUSTER_ID),
            Api.DEFAULT_BUMP);
    schedule.ifPresent(each -> {
      job.flag("accounts-from", CtlJob.uri(each.destination()));
      job.reach(each.destination());
    });
    return new Draft.Ready(job);
  }

  /// The claim with this name, if a restore may start from it.
  public Optional<HasMetadata> keptClaim(String name) {
    HasMetadata claim = client.persistentVolumeClaims().inNamespace(namespace).withName(name).get();
    return Optional.ofNullable(claim).filter(this::isKept);
  }

  /// The message for a name that is no [#keptClaim].
  public String notKept(String name) {
    return "%s is no kept volume of this cluster; see kubectl get pvc -l %s=%s -n %s"
        .formatted(name, Labels.RETIRED_FROM, settings.naming().cluster(), namespace);
  }

  /// A kept claim was retired, was left by an earlier cluster, or has lost its member and its Pod.
  boolean isKept(HasMetadata claim) {
    Naming naming = settings.naming();
    if (!Labels.isFor(naming, claim)) {
      return naming.cluster().equals(claim.getMetadata().getLabels().get(Labels.RETIRED_FROM));
    }
    String name = claim.getMetadata().getName();
    return ClusterObjects.isOrphan(settings, claim)
        || (!claim.isMarkedForDeletion()
            && client.resources(StoreMember.class).inNamespace(namespace).withName(name).get()
                == null
            && client.pods().inNamespace(namespace).withName(name).get() == null);
  }

  /// A last backup lets a revision or a time reach up to the present.
  private Draft fromBackups(Step.CreateJob step, StoreOperationSpec.Restore asked) {
    Optional<StoreBackupSchedule> schedule =
        choice(Objects.requireNonNullElse(asked.clusterID(), asked.confirmClusterID()))
            .reaching(asked.at())
            .filter(_ -> asked.backupRef() == null && asked.destination() == null);
    BackupDestination from =
        schedule.map(each -> each.getSpec().destination()).orElse(asked.destination());
    if (from == null && asked.backupRef() == null) {
      return new Draft.Impossible(
          "the cluster has no StoreBackupSchedule; set restore.destination or restore.backupRef");
    }
    Draft draft =
        restore(
            new BootstrapSpec.Restore(
                asked.backupRef(),
                from,
                asked.clusterID() == null && schedule.isPresent()
                    ? asked.confirmClusterID()
                    : asked.clusterID(),
                null,
                asked.at(),
                BootstrapSpec.IfEmpty.FAIL,
                Api.DEFAULT_BUMP,
                asked.accounts(),
                schedule
                    .filter(_ -> asked.job() == null)
                    .map(each -> each.getSpec().job())
                    .orElse(asked.job())));
    if (!(draft instanceof Draft.Ready(CtlJob job)) || schedule.isEmpty()) {
      return draft;
    }
    job.flag("in-place", asked.clusterID() == null ? true : null);
    if (asked.at() != null && !step.survivor().isEmpty()) {
      job.connect(List.of(step.survivor()), asked.confirmClusterID());

      job.flag("save-first", settings.runsEtcd() ? "full" : "delta");
      job.flag("owner", CtlJob.owner(schedule.get().getMetadata()));
    }
    return draft;
  }

  private CtlJob fromVolume(
      String claim, @Nullable JobSpec options, @Nullable String clusterId, long bump) {
    var job = new CtlJob(settings, options, List.of("restore", SURVIVOR_DIR));
    job.mountClaim("survivor", claim, SURVIVOR_MOUNT, true);
    job.flag("from-data-dir", true);
    job.flag("expect-cluster-id", clusterId);
    bump(job, bump);
    return job;
  }

  private Draft recovery(Step.CreateJob step, StoreOperationSpec.RecoverQuorum asked) {
    Optional<StoreBackupScheduleSpec> schedule =
        asked.saveTo() != null || asked.savePolicy() == StoreOperationSpec.SavePolicy.NEVER
            ? Optional.empty()
            : schedules(client, settings.naming()).stream().findFirst().map(each -> each.getSpec());
    CtlJob job =
        fromVolume(
            step.survivor(),
            schedule.filter(_ -> asked.job() == null).map(each -> each.job()).orElse(asked.job()),
            asked.confirmClusterID(),
            asked.bumpRevision());
    BackupDestination saveTo = schedule.map(each -> each.destination()).orElse(asked.saveTo());
    if (saveTo != null) {
      job.flag("save-to", CtlJob.uri(saveTo));
      job.flag("writer", settings.uid());
      job.reach(saveTo);
    }

    return new Draft.Ready(job);
  }

  private static void bump(CtlJob job, long revisions) {
    job.flag("bump-revision", revisions);
    job.flag("mark-compacted", revisions > 0 ? true : null);
  }

  /// The cluster's schedules, the preferred one first.
  public static List<StoreBackupSchedule> schedules(KubernetesClient client, Naming naming) {
    return Pages.list(client.resources(StoreBackupSchedule.class).inNamespace(naming.namespace()))
        .filter(each -> new ObjectRef(naming.cluster()).equals(each.getSpec().clusterRef()))
        .sorted(ScheduleChoice.PREFERENCE)
        .toList();
  }
}
