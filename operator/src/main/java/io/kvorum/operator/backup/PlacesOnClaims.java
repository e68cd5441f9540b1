package io.kvorum.operator.backup;

import io.fabric8.kubernetes.api.model.OwnerReference;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.kvorum.crds.BackupDestination;
import io.kvorum.operator.jobs.CtlJob;
import io.kvorum.operator.kubernetes.KubernetesClients;
import io.kvorum.operator.kubernetes.Pages;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.operator.objects.Labels;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Notes the locations of a cluster's [BackupPlaces] on its volume claims, which outlive it. So a
/// cluster that adopts them can tell those places where the backups continue.
///
/// Others may write to a claim. So a note chooses no credentials, no endpoint and no Pod. Those are
/// only in the record, which others may not write.
final class PlacesOnClaims {

  /// The bucket, container or claim of a location, and the path in it.
  private static final Pattern LOCATION =
      Pattern.compile(
          "(?:s3://|gs://|azure://\\w+/|/mnt/claims/)(\\w[\\w.-]*)(?:/(\\w[\\w.=-]*(?:/\\w[\\w.=-]*)*+))?(?: at .*)?");

  private final KubernetesClient client;
  private final List<PersistentVolumeClaim> claims;

  PlacesOnClaims(KubernetesClient client, ClusterSettings settings) {
    this.client = client;
    claims =
        Pages.list(
                client
                    .persistentVolumeClaims()
                    .inNamespace(settings.naming().namespace())
                    .withLabel(Labels.CLUSTER_UID, settings.uid()))
            .filter(claim -> Labels.hasClusterLabels(settings, claim))
            .toList();
  }

  /// The references that keep an object for as long as one of the claims exists.
  List<OwnerReference> references() {
    return claims.stream()
        .filter(claim -> !claim.isMarkedForDeletion())
        .map(claim -> CtlJob.reference(claim).edit().withController(false).build())
        .toList();
  }

  List<String> locations() {
    return claims.stream().flatMap(claim -> note(claim).lines()).distinct().toList();
  }

  void write(BackupPlaces places) {
    String wanted =
        places.places().stream()
            .map(BackupPlaces.Place::location)
            .collect(Collectors.joining("\n"));
    for (PersistentVolumeClaim claim : claims) {
      if (!note(claim).equals(wanted)) {
        Map<String, Object> metadata =
            Map.of(
                "uid", claim.getMetadata().getUid(),
                "annotations", Map.of(Labels.BACKUP_PLACES, wanted));
        client
            .persistentVolumeClaims()
            .inNamespace(claim.getMetadata().getNamespace())
            .withName(claim.getMetadata().getName())
            .patch(
                KubernetesClients.patch(PatchType.JSON_MERGE),
                client.getKubernetesSerialization().asJson(Map.of("metadata", metadata)));
      }
    }
  }

  /// A location with the credentials of a destination. Empty if it is in another service.
  static Optional<BackupDestination> reach(String location, BackupDestination means) {
    Matcher parts = LOCATION.matcher(location);
    return parts.matches()
        ? Optional.of(moved(means, parts.group(1), parts.group(2)))
            .filter(each -> CtlJob.location(each).equals(location))
        : Optional.empty();
  }

  private static BackupDestination moved(
      BackupDestination from, String top, @Nullable String path) {
    BackupDestination.S3 s3 = from.s3();
    BackupDestination.Azure azure = from.azure();
    BackupDestination.Gcs gcs = from.gcs();
    return new BackupDestination(
        s3 == null
            ? null
            : new BackupDestination.S3(
                top,
                path,
                s3.endpoint(),
                s3.region(),
                s3.addressingStyle(),
                s3.credentialsSecretRef(),
                s3.caSecretRef(),
                s3.kmsKeyID()),
        azure == null
            ? null
            : new BackupDestination.Azure(
                azure.account(), top, path, azure.endpoint(), azure.credentialsSecretRef()),
        gcs == null
            ? null
            : new BackupDestination.Gcs(top, path, gcs.endpoint(), gcs.credentialsSecretRef()),
        from.volume() == null ? null : new BackupDestination.Claim(top, path));
  }

  private static String note(PersistentVolumeClaim claim) {
    return claim.getMetadata().getAnnotations().getOrDefault(Labels.BACKUP_PLACES, "");
  }
}
