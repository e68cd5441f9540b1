package io.kvorum.operator.objects;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.readiness.Readiness;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.kvorum.crds.Access;
import io.kvorum.crds.BootstrapSpec;
import io.kvorum.crds.Defaults;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreClusterSpec;
import io.kvorum.crds.StoreClusterStatus;
import io.kvorum.crds.TlsSpec;
import io.kvorum.operator.model.ClusterRecord;
import io.kvorum.operator.model.Scheme;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/// Finds out what a cluster keeps where its spec is silent. The first of these that exists decides:
///
/// 1. its record. One of 0.1.0 has no such part, and there silence meant plaintext. A cluster that
///    still waits for its first data has served nobody, so it keeps no TLS.
/// 2. the status of a cluster that has been bootstrapped, if the record is lost.
/// 3. its volume claims, which outlive both. They need only the TLS, because the data knows whether
///    authentication is on. A claim of 0.1.0 or of a snapshot does not tell, but its Pod does.
/// 4. the default: closed, unless the cluster imports from a source that serves plaintext.
///
/// The result is never weaker than a Pod that is ready, since that may have begun to serve while no
/// operator ran.
public final class KeptAccess {
  private static final KubernetesSerialization JSON = new KubernetesSerialization();

  private KeptAccess() {}

  /// The claims and Pods of a previous cluster count only once they are adopted.
  public static Access of(
      StoreCluster cluster,
      ClusterRecord record,
      List<PersistentVolumeClaim> claims,
      List<Pod> pods) {
    StoreClusterStatus status =
        Objects.requireNonNullElse(cluster.getStatus(), StoreClusterStatus.EMPTY);
    boolean wasFormed = status.clusterID() != null;
    TlsSpec.Client byDefault =
        wasFormed || importsInPlaintext(cluster) ? AccessSettings.PLAINTEXT : AccessSettings.CLOSED;
    boolean awaitsData = !wasFormed && !record.bootstrapped() && record.origin().source() != null;
    Access found =
        recorded(record)
            .map(kept -> awaitsData ? new Access(byDefault, kept.auth()) : kept)
            .or(() -> Optional.ofNullable(status.access()).filter(_ -> wasFormed))
            .orElseGet(
                () -> new Access(ofClaims(own(cluster, claims), pods).orElse(byDefault), null));
    return atLeast(
        found,
        own(cluster, pods)
            .filter(Readiness::isPodReady)
            .flatMap(pod -> MemberArguments.clientTls(pod).stream()));
  }

  private static Optional<Access> recorded(ClusterRecord record) {
    if (record.access() != null) {
      return Optional.of(record.access().inForce());
    }
    return record.equals(ClusterRecord.NONE)
        ? Optional.empty()
        : Optional.of(
            atLeast(
                new Access(AccessSettings.PLAINTEXT, null),
                record.lastSeen().clientTls().values().stream()));
  }

  private static Access atLeast(Access access, Stream<TlsSpec.ClientAuth> levels) {
    return levels
        .min(Comparator.naturalOrder())
        .map(least -> new Access(AccessSettings.atLeast(access.clientTLS(), least), access.auth()))
        .orElse(access);
  }

  private static <T extends HasMetadata> Stream<T> own(StoreCluster cluster, List<T> objects) {
    return objects.stream()
        .filter(object -> Labels.clusterOf(object).equals(cluster.getMetadata().getUid()));
  }

  /// The claims differ if a change was interrupted, and then the strictest counts.
  private static Optional<TlsSpec.Client> ofClaims(
      Stream<PersistentVolumeClaim> claims, List<Pod> pods) {
    return claims
        .flatMap(claim -> ofClaim(claim, pods).stream())
        .min(
            Comparator.comparing(
                AccessSettings::level, Comparator.nullsLast(Comparator.naturalOrder())));
  }

  /// The Pod need not be the cluster's own yet, because claims are adopted first.
  private static Optional<TlsSpec.Client> ofClaim(PersistentVolumeClaim claim, List<Pod> pods) {
    return Optional.ofNullable(claim.getMetadata().getAnnotations().get(Labels.CLIENT_TLS))
        .map(KeptAccess::parse)
        .or(() ->
            pods.stream()
                .filter(pod -> pod.getMetadata().getName().equals(claim.getMetadata().getName()))
                .findFirst()
                .map(pod ->
                    MemberArguments.clientTls(pod)
                        .map(asked -> AccessSettings.atLeast(AccessSettings.PLAINTEXT, asked))
                        .orElse(AccessSettings.PLAINTEXT)));
  }

  /// An annotation that cannot be read must not open the store.
  private static TlsSpec.Client parse(String text) {
    try {
      TlsSpec.Client tls =
          Defaults.apply(JSON.unmarshal(text, ObjectNode.class), TlsSpec.Client.class);
      return tls != null && tls.hasSource() ? tls : AccessSettings.CLOSED;
    } catch (KubernetesClientException | IllegalArgumentException _) {
      return AccessSettings.CLOSED;
    }
  }

  /// The value of [Labels#CLIENT_TLS]. It leaves out the lists, which could outgrow what the caches
  /// keep of a claim.
  static String annotation(ClusterSettings settings) {
    return JSON.asJson(
        JSON.convertValue(settings.access().kept().clientTLS(), ObjectNode.class)
            .retain("source", "secretRef", "issuerRef", "clientAuth", "clientCASecretRef"));
  }

  /// Plaintext would not suit the clients of a source with TLS, and would show its keys to all.
  private static boolean importsInPlaintext(StoreCluster cluster) {
    return Optional.ofNullable(cluster.getSpec())
        .map(StoreClusterSpec::bootstrap)
        .map(BootstrapSpec::importFrom)
        .filter(from -> from.endpoints().stream().allMatch(url -> Scheme.of(url) == Scheme.HTTP))
        .isPresent();
  }
}
