package io.kvorum.plugin;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.kvorum.crds.BootstrapSpec;
import io.kvorum.crds.ObjectRef;
import io.kvorum.crds.StoreBackup;
import io.kvorum.crds.StoreBackupSchedule;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreClusterStatus;
import io.kvorum.crds.StoreOperation;
import io.kvorum.crds.StoreOperationSpec;
import io.kvorum.node.client.cluster.Client;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.net.time.GoDuration;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.operator.objects.Labels;
import io.kvorum.operator.objects.PodPolicy;
import io.kvorum.operator.recovery.ScheduleChoice;
import io.kvorum.operator.recovery.VolumeJobs;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.TypeConversionException;

/// `kubectl kvorum restore`.
@Command(
    name = "restore",
    description = {
      "Take a cluster back to a time, a revision or a backup.",
      "The command shows what you will lose, and asks. Then it saves the members' audit lines to a"
          + " file, and creates a StoreOperation. The old volumes are kept. Without --time,"
          + " --revision, --backup or --claim, it restores the newest backup of the cluster's schedule."
    })
final class RestoreCommand extends OperationCommand {

  /// What to go back to.
  static final class Source {
    @Option(
        names = "--time",
        paramLabel = "TIME",
        converter = Moment.class,
        description = "A time such as 2026-12-24T18:00:00Z, or how long ago, such as 10m.")
    @Nullable Instant time;

    @Option(names = "--revision", paramLabel = "N", description = "The last revision to keep.")
    @Nullable Long revision;

    @Option(names = "--backup", paramLabel = "NAME", description = "Name of a StoreBackup.")
    @Nullable String backup;

    @Option(
        names = "--claim",
        paramLabel = "NAME",
        description = "A volume that an earlier restore has kept. This undoes that restore.")
    @Nullable String claim;

    BootstrapSpec.@Nullable At at() {
      return time == null && revision == null ? null : new BootstrapSpec.At(revision, time);
    }
  }

  /// Parses a time in RFC 3339, or a duration before now.
  static final class Moment implements ITypeConverter<Instant> {
    @Override
    public Instant convert(String text) {
      try {
        return text.contains(":")
            ? OffsetDateTime.parse(text).toInstant()
            : Instant.now().minus(GoDuration.parse(text)).truncatedTo(ChronoUnit.SECONDS);
      } catch (DateTimeException | IllegalArgumentException _) {
        throw new TypeConversionException(
            "'%s' is neither a time with its zone, such as 2026-12-24T18:00:00Z, nor a duration such as 10m"
                .formatted(text));
      }
    }
  }

  @Parameters(
      arity = "0..1",
      paramLabel = "CLUSTER",
      description = "Name of the StoreCluster. Optional if the namespace has only one.")
  @Nullable String name;

  @ArgGroup Source source = new Source();

  @Option(
      names = "--from-cluster-id",
      paramLabel = "ID",
      description =
          "Use the backups of this cluster ID or timeline, such as the ID before the last restore.")
  @Nullable String fromClusterId;

  @Option(
      names = "--old-accounts",
      description = "Take the users and roles back too. Access that was revoked since returns.")
  boolean oldAccounts;

  @Option(
      names = {"-y", "--yes"},
      description = "Do not ask. A script needs this.")
  boolean yes;

  @Option(names = "--dry-run", description = "Only show what would be lost.")
  boolean dryRun;

  private final Shell shell;

  RestoreCommand(PluginClient api, PrintWriter out, Shell shell) {
    super(api, out);
    this.shell = shell;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    checkFlags();
    StoreCluster cluster = api.cluster(name);
    String id = status(cluster).clusterID();
    if (id == null) {
      throw new PluginException(
          "StoreCluster %s has no ID yet, so it has no data to replace; a new cluster starts from a backup with spec.bootstrap.restore"
              .formatted(PluginClient.name(cluster)));
    }
    RestorePoint point = point(cluster, id);
    String title = api.namespace() + "/" + PluginClient.name(cluster);
    boolean hasAuditLog = ClusterSettings.of(cluster, PodPolicy.DEFAULT).hasAuditLog();
    var view = new RestoreView(title, id, point, lost(cluster, point), hasAuditLog, oldAccounts);
    messages().println(view.text(Instant.now()));
    StoreOperation wanted = operation(cluster, id, point);
    if (dryRun) {
      output.print(out, wanted, "");
      return 0;
    }
    confirm("Restore %s?".formatted(title));
    if (!saveAuditLines(cluster, shell)) {
      confirm("Restore it without those audit lines?");
    }
    int code = ask(wanted);
    if (waiting.waitForEnd) {
      showUndo(cluster, id);
    }
    return code;
  }

  private void checkFlags() {
    if (fromClusterId != null && (source.backup != null || source.claim != null)) {
      throw new PluginException(
          "--from-cluster-id chooses among the schedule's backups; leave it out with --backup or --claim");
    }
    if (source.revision != null && source.revision < 1) {
      throw new PluginException("revisions begin at 1");
    }
    if (source.time != null && source.time.isAfter(Instant.now())) {
      throw new PluginException(source.time + " is in the future; check the time zone");
    }
  }

  private static StoreClusterStatus status(StoreCluster cluster) {
    return Objects.requireNonNullElse(cluster.getStatus(), StoreClusterStatus.EMPTY);
  }

  private RestorePoint point(StoreCluster cluster, String id) {
    if (source.claim != null) {
      return RestorePoint.ofClaim(keptClaim(cluster, source.claim));
    }
    if (source.backup != null) {
      return RestorePoint.ofBackup(status(cluster), backup(source.backup));
    }
    // The operator takes the same one.
    StoreBackupSchedule schedule =
        new ScheduleChoice(api.schedules(cluster), Objects.requireNonNullElse(fromClusterId, id))
            .reaching(source.at())
            .orElseThrow(() ->
                new PluginException(
                    "StoreCluster %s has no StoreBackupSchedule; name a StoreBackup with --backup"
                        .formatted(PluginClient.name(cluster))));
    BootstrapSpec.At at = source.at();
    if (fromClusterId != null && !fromClusterId.equals(status(cluster).clusterID())) {
      return RestorePoint.ofOtherHistory(schedule, fromClusterId, at);
    }
    return at == null
        ? RestorePoint.ofNewest(status(cluster), schedule, api.visibleBackups(cluster))
        : RestorePoint.ofSchedule(status(cluster), schedule, at);
  }

  private HasMetadata keptClaim(StoreCluster cluster, String claim) {
    var jobs = new VolumeJobs(api.client(), ClusterSettings.of(cluster, PodPolicy.DEFAULT));
    return jobs.keptClaim(claim).orElseThrow(() -> new PluginException(jobs.notKept(claim)));
  }

  private StoreBackup backup(String backup) {
    StoreBackup found =
        api.client()
            .resources(StoreBackup.class)
            .inNamespace(api.namespace())
            .withName(backup)
            .get();
    if (found == null) {
      throw new PluginException(
          "there is no StoreBackup %s; kubectl get kvb -n %s lists them"
              .formatted(backup, api.namespace()));
    }
    return found;
  }

  private LostWrites lost(StoreCluster cluster, RestorePoint point) {
    if (!point.isOwnPast()) {
      return new LostWrites.Unknown("the store does not have that history");
    }
    if (!status(cluster).hasQuorum()) {
      return new LostWrites.Unknown("the cluster has no quorum");
    }
    LostWrites lost = readStore(cluster, point);
    if (source.revision != null && lost instanceof LostWrites.Unreached(long present)) {
      throw new PluginException(
          "revision %d is in the future: the store is at revision %d"
              .formatted(source.revision, present));
    }
    return lost;
  }

  /// A restore must also work for a caller who may not read the keys, and for a broken store.
  private LostWrites readStore(StoreCluster cluster, RestorePoint point) {
    try {
      Client client = new MemberAccess(api).connect(cluster);
      try {
        return LostWrites.since(point, client);
      } finally {
        client.shutDown();
      }
    } catch (ClientFailure e) {
      return new LostWrites.Unknown("the store cannot be read: " + e.text());
    } catch (IOException | KubernetesClientException | PluginException e) {
      return new LostWrites.Unknown("the store cannot be read: " + api.explain(e));
    }
  }

  /// It confirms the ID that was shown, so the operator rejects it if another restore came between.
  /// And it names the revision of the newest backup, because the next one may have the very change
  /// that the user wants to undo.
  private StoreOperation operation(StoreCluster cluster, String id, RestorePoint point) {
    boolean isNewest = source.at() == null && source.backup == null && point.revision() != null;
    var restore =
        new StoreOperationSpec.Restore(
            id,
            source.backup == null ? null : new ObjectRef(source.backup),
            null,
            fromClusterId,
            isNewest ? new BootstrapSpec.At(point.revision(), null) : source.at(),
            source.claim,
            false,
            oldAccounts ? BootstrapSpec.Accounts.OLD : null,
            null);
    return operation(
        cluster, "restore", StoreOperationSpec.of(reference(cluster, null), restore, TTL_SECONDS));
  }

  private void confirm(String question) throws IOException {
    if (yes) {
      return;
    }
    if (shell.terminal() == null) {
      throw new PluginException(
          "nothing was restored, because there is no terminal to ask on; add --yes to restore");
    }
    if (!shell.confirms(messages(), question)) {
      throw new PluginException("nothing was restored");
    }
  }

  /// Only the old volume with the latest data has the former ID as a label.
  private void showUndo(StoreCluster cluster, String formerId) {
    List<? extends HasMetadata> claims;
    try {
      claims =
          api.client()
              .persistentVolumeClaims()
              .inNamespace(api.namespace())
              .withLabel(Labels.FORMER_CLUSTER_ID, formerId)
              .list()
              .getItems();
    } catch (KubernetesClientException e) {
      messages().println("Warning: The kept volumes cannot be listed: " + api.explain(e));
      return;
    }
    for (HasMetadata claim : claims) {
      messages()
          .println(
              "To undo this, run: kubectl kvorum restore %s -n %s --claim %s%s"
                  .formatted(
                      PluginClient.name(cluster),
                      api.namespace(),
                      PluginClient.name(claim),
                      oldAccounts ? " --old-accounts" : ""));
    }
  }
}
