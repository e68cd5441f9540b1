package io.kvorum.operator.cluster.status;

import io.kvorum.crds.BootstrapSpec;
import io.kvorum.crds.Finding;
import io.kvorum.crds.Reason;
import io.kvorum.crds.RestoredData;
import io.kvorum.crds.StorageSpec;
import io.kvorum.node.net.limits.RequestLimit;
import io.kvorum.node.standby.Phases;
import io.kvorum.operator.certificates.TlsRotationRules;
import io.kvorum.operator.members.LastBackupRules;
import io.kvorum.operator.members.SuspensionRules;
import io.kvorum.operator.model.BootstrapSource;
import io.kvorum.operator.model.ByteSizes;
import io.kvorum.operator.model.DesiredState;
import io.kvorum.operator.model.MemberHealth;
import io.kvorum.operator.model.MixedStores;
import io.kvorum.operator.model.Naming;
import io.kvorum.operator.model.Plane;
import io.kvorum.operator.model.PodState;
import io.kvorum.operator.model.RestoreRecord;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.operator.objects.PodTemplate;
import io.kvorum.operator.recovery.LateRestoreRules;
import io.kvorum.operator.standby.StandbyHealthRules;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/// What the owner should know although the operator goes on. Each reason occurs at most once,
/// because it is the key of the list in the API.
final class Warnings {
  /// The alert agrees.
  private static final Duration WARNS_BEFORE_EXPIRY = Duration.ofDays(14);

  private Warnings() {}

  static List<Finding> of(ClusterHealth cluster) {
    return Stream.concat(ofState(cluster), SpecWarnings.of(cluster.settings()).stream()).toList();
  }

  private static Stream<Finding> ofState(ClusterHealth cluster) {
    ClusterSettings settings = cluster.settings();
    return Stream.of(
            cluster.alarm(),
            cluster.whyUnreachable().map(why -> new Finding(Reason.UNREACHABLE, why)),
            otherCluster(cluster),
            throttled(cluster),
            loweredMemory(cluster),
            StandbyHealthRules.draining(cluster.situation()),
            TlsRotationRules.heldBack(
                    settings.spec().tls().client(), cluster.observed().certificates())
                .map(why -> new Finding(Reason.AWAITING_APPLICATIONS, why)),
            sharedAuthority(cluster),
            expiringCertificate(cluster),
            unappliedFields(cluster),
            unusedVolumes(cluster),
            keptVolumes(cluster),
            endingAuditLog(cluster),
            LastBackupRules.unarchived(cluster.situation()).filter(_ -> cluster.isHibernated()),
            cluster.result().accountWarning(Reason.UNDECLARED_AUTH),
            cluster.result().accountWarning(Reason.UNDECLARED_USERS),
            cluster.result().accountWarning(Reason.TENANT_NEARLY_FULL),
            cluster
                .clusterRecord()
                .origin()
                .latestData()
                .map(RestoredData::warning)
                .map(why -> new Finding(Reason.RESTORED_WITH_WARNING, why)))
        .flatMap(Optional::stream);
  }

  /// It is no fault of the certificates: they must still be renewed, and lost Pods must return.
  static Optional<Finding> sharedAuthority(ClusterHealth cluster) {
    return Optional.ofNullable(cluster.observed().certificates().sharedAuthority())
        .map(name ->
            new Finding(
                Reason.SHARED_AUTHORITY,
                "the peers' CA %s also signs for clients, and each of its certificates gives full access to the data; give spec.tls.peer a CA that signs nothing else, such as with source: Operator"
                    .formatted(name)));
  }

  /// Only of the owner's Secret. The other sources renew theirs, which may live for only a day.
  private static Optional<Finding> expiringCertificate(ClusterHealth cluster) {
    Instant soon = cluster.observed().now().plus(WARNS_BEFORE_EXPIRY);
    return cluster.observed().certificates().expiries().entrySet().stream()
        .filter(expiry -> expiry.getValue().isBefore(soon))
        .sorted(Map.Entry.<Plane, Instant>comparingByValue().thenComparing(Map.Entry::getKey))
        .flatMap(expiry ->
            Stream.ofNullable(cluster.settings().tls(expiry.getKey()).secretRef())
                .map(secret ->
                    new Finding(
                        Reason.CERTIFICATE_EXPIRING,
                        "the members' %s certificate or its CA is valid only until %s; put a renewed one into Secret %s"
                            .formatted(expiry.getKey().text(), expiry.getValue(), secret.name()))))
        .findFirst();
  }

  private static Optional<Finding> otherCluster(ClusterHealth cluster) {
    return cluster.observed().members().stream()
        .flatMap(member ->
            member.health() instanceof MemberHealth.WrongCluster(var id)
                ? Stream.of(
                    new Finding(
                        Reason.CLUSTER_ID_MISMATCH,
                        "Pod %s belongs to a different cluster (ID %s)"
                            .formatted(member.name(), id)))
                : Stream.empty())
        .findFirst();
  }

  private static Optional<Finding> throttled(ClusterHealth cluster) {
    return cluster.observed().members().stream()
        .filter(member -> cluster.details(member).throttlingMillicores() > 0)
        .map(member ->
            "%s (%dm)".formatted(member.name(), cluster.details(member).throttlingMillicores()))
        .reduce((first, second) -> first + ", " + second)
        .map(members ->
            new Finding(
                Reason.THROTTLED,
                "the CPU limit slows down %s; raise spec.resources.limits.cpu".formatted(members)));
  }

  /// The spec was checked against its own memory limit, but admission may give a Pod another. A Pod
  /// of an earlier spec may rightly have less.
  private static Optional<Finding> loweredMemory(ClusterHealth cluster) {
    return cluster.observed().members().stream()
        .filter(member ->
            member.pod() instanceof PodState.Present pod
                && !cluster.situation().isOutdated(member, pod))
        .flatMap(member ->
            loweredMemory(
                cluster.settings(), member.name(), cluster.details(member).memoryLimitBytes())
                .stream())
        .findFirst();
  }

  private static Optional<Finding> loweredMemory(
      ClusterSettings settings, String pod, long limitBytes) {
    long askedBytes = PodTemplate.memoryLimitBytes(settings.podSpec());
    if (limitBytes >= askedBytes) {
      return Optional.empty();
    }
    String harm = settings.runsEtcd() ? "" : harmOfMemory(settings, limitBytes);
    // A LimitRange is there to give a limit to a Pod that names none.
    if (askedBytes == Long.MAX_VALUE && harm.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        new Finding(
            Reason.MEMORY_LOWERED,
            "Pod %s has a memory limit of %s although the spec asks for %s%s; find the webhook, LimitRange or autoscaler that sets it, or put that limit into spec.resources"
                .formatted(
                    pod,
                    ByteSizes.text(limitBytes),
                    askedBytes == Long.MAX_VALUE ? "none" : ByteSizes.text(askedBytes),
                    harm)));
  }

  /// The clause that says what a limit does to Kvorum's member; empty if the limit is enough.
  private static String harmOfMemory(ClusterSettings settings, long limitBytes) {
    long fitting = RequestLimit.ofContainer(limitBytes).bytesAmong(settings.replicas());
    if (fitting < Math.min(settings.spec().config().maxRequestBytes(), RequestLimit.MAX_BYTES)) {
      return ", so it rejects requests above %d bytes, which spec.config.maxRequestBytes allows"
          .formatted(fitting);
    }
    return SpecWarnings.isTooLittleMemory(limitBytes)
        ? ", so the kernel may kill it under load"
        : "";
  }

  private static Optional<Finding> unappliedFields(ClusterHealth cluster) {
    ClusterSettings settings = cluster.settings();
    return Stream.of(
            ignoredBootstrap(cluster),
            SuspensionRules.rejection(settings.desired(), cluster.observed())
                .map(why -> "spec.suspendedMembers: " + why),
            Optional.of(settings.unknownZones())
                .filter(zones -> !zones.isEmpty())
                .map(zones ->
                    "spec.maintenanceWindows: unknown time zone %s; using UTC"
                        .formatted(String.join(", ", zones))))
        .flatMap(Optional::stream)
        .reduce((first, second) -> first + ". " + second)
        .map(why -> new Finding(Reason.INVALID_SPEC, why));
  }

  /// A manifest that may start empty is meant to stay as it is. So is an import, which is followed.
  private static Optional<String> ignoredBootstrap(ClusterHealth cluster) {
    ClusterSettings settings = cluster.settings();
    RestoreRecord used = cluster.clusterRecord().origin().restore();
    boolean isIgnored =
        settings.restore() != null
            ? settings.restore().ifEmpty() == BootstrapSpec.IfEmpty.FAIL
                && (used == null || !used.settings().startsWith(settings.bootstrapHash()))
                && !LateRestoreRules.follows(cluster.situation())
            : settings.importFrom() != null
                && used == null
                && cluster
                    .observed()
                    .standby()
                    .record()
                    .filter(record -> Phases.takesWrites(record) && !record.hasRequest())
                    .isPresent();
    return isIgnored && cluster.clusterRecord().bootstrapped()
        ? Optional.of(
            "spec.bootstrap has no effect on a cluster that exists; use a StoreOperation of type Restore")
        : Optional.empty();
  }

  /// The old Pods run until the restore's Job has ended, so there is time to save their logs.
  private static Optional<Finding> endingAuditLog(ClusterHealth cluster) {
    Naming naming = cluster.settings().naming();
    return Optional.ofNullable(cluster.clusterRecord().origin().recovery())
        .filter(recovery -> recovery.copiesInPlace() && cluster.settings().hasAuditLog())
        .map(_ ->
            new Finding(
                Reason.AUDIT_LOG_ENDS,
                ("a restore is about to replace the Pods, and their audit lines end with them; unless"
                        + " you ship the logs or have used kubectl kvorum restore, save them now"
                        + " with kubectl kvorum logs %s -n %s --tail=-1 > audit.log")
                    .formatted(naming.cluster(), naming.namespace())));
  }

  private static Optional<Finding> keptVolumes(ClusterHealth cluster) {
    return Optional.of(MixedStores.keptVolumes(cluster.situation()))
        .filter(names -> !names.isEmpty())
        .map(names ->
            new Finding(
                Reason.AMBIGUOUS_CLUSTER,
                "PersistentVolumeClaims %s are kept because they may hold writes that this store lacks; use a StoreOperation of type Restore with claimName, or delete them"
                    .formatted(String.join(", ", names))));
  }

  /// A backup tool may bring them back after the cluster has started without them. `Ignore` gives
  /// them up for other data. Beside the newest backup, it may just be left from an earlier restore.
  private static Optional<Finding> unusedVolumes(ClusterHealth cluster) {
    DesiredState desired = cluster.settings().desired();
    BootstrapSource source = desired.restore();
    boolean ignores = desired.existingVolumes() == StorageSpec.ExistingVolumes.IGNORE;
    boolean wantsNewest = source != null && source.kind() == BootstrapSource.Kind.NEWEST;
    return cluster.observed().leftovers().earlier().unused().stream()
        .findFirst()
        .filter(_ -> cluster.hasQuorum() && (!ignores || wantsNewest))
        .map(names ->
            new Finding(
                Reason.VOLUMES_EXIST,
                "PersistentVolumeClaims %s hold data of a previous cluster that this one lacks; use a StoreOperation of type Restore with claimName, or delete them%s"
                    .formatted(
                        String.join(", ", names),
                        ignores
                            ? ". While spec.storage.existingVolumes is Ignore, each new install loses the writes since the last backup, so set it to Adopt"
                            : "")));
  }
}
