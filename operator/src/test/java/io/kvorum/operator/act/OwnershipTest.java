package io.kvorum.operator.act;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.server.mock.EnableKubernetesMockClient;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreMember;
import io.kvorum.crds.StoreMemberStatus;
import io.kvorum.operator.plan.Scheme;
import io.kvorum.operator.plan.Step;
import io.kvorum.operator.pods.ClusterObjects;
import io.kvorum.operator.pods.ClusterSettings;
import io.kvorum.operator.pods.Labels;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/// The policy in force when a cluster is deleted decides on its volumes.
@EnableKubernetesMockClient(https = false, crud = true)
final class OwnershipTest {

  @SuppressWarnings("NullAway.Init") // The extension fills it in.
  private KubernetesClient client;

  private ClusterSettings cluster(String onClusterDelete) {
    return ClusterSettings.of(
        Serialization.unmarshal(
            """
            metadata: {name: demo, namespace: default, uid: u1, finalizers: [%s, other/one]}
            spec: {version: "1", storage: {retention: {onClusterDelete: %s}}}
            """
                .formatted(Labels.FINALIZER, onClusterDelete),
            StoreCluster.class));
  }

  private void create(ClusterSettings settings) {
    var cluster = new StoreCluster();
    cluster.getMetadata().setName("demo");
    cluster.getMetadata().setNamespace("default");
    cluster.getMetadata().setFinalizers(List.of(Labels.FINALIZER, "other/one"));
    cluster.setSpec(settings.spec());
    client.resource(cluster).create();
    client.resource(ClusterObjects.volume(settings, "demo-1", 1, Scheme.HTTP)).create();
    client.resource(ClusterObjects.volume(settings, "demo-2", 1, Scheme.HTTP)).create();
  }

  private List<PersistentVolumeClaim> claims() {
    return client.persistentVolumeClaims().inNamespace("default").list().getItems();
  }

  private List<String> finalizers() {
    return client
        .resources(StoreCluster.class)
        .inNamespace("default")
        .withName("demo")
        .get()
        .getMetadata()
        .getFinalizers();
  }

  /// As operators did that let a living cluster own its volumes.
  private void own(ClusterSettings settings) {
    for (PersistentVolumeClaim claim : claims()) {
      claim.getMetadata().setOwnerReferences(List.of(ClusterObjects.owner(settings)));
      client.resource(claim).update();
    }
  }

  private List<String> owned() {
    return claims().stream()
        .filter(claim -> !claim.getMetadata().getOwnerReferences().isEmpty())
        .map(claim -> claim.getMetadata().getName())
        .toList();
  }

  private StoreMember record() {
    return ClusterObjects.record(
        cluster("Delete"), new Step.CreateRecord("demo-1", 1, true, "http://a", ""));
  }

  @Test
  void livingCluster_ownsNoVolume() {
    ClusterSettings settings = cluster("Delete");
    create(settings);
    assertThat(owned()).isEmpty();

    own(settings);
    var ownership = new Ownership(client, _ -> {});
    ownership.mark(settings);
    assertThat(owned()).hasSize(1);
    ownership.mark(settings);
    assertThat(owned()).isEmpty();
  }

  @Test
  void volumesStay_whenThePolicyWasChangedToRetainAMomentBefore() {
    create(cluster("Delete"));
    own(cluster("Delete"));
    new Ownership(client, _ -> {}).finalizeDeletion(cluster("Retain"));
    assertThat(owned()).isEmpty();
    assertThat(finalizers()).containsExactly("other/one");
  }

  @Test
  void volumesStillGo_whenAStaleCacheShowsTheDeletionAgain() {
    create(cluster("Delete"));
    var ownership = new Ownership(client, _ -> {});
    ownership.finalizeDeletion(cluster("Delete"));
    var gone = client.resources(StoreCluster.class).inNamespace("default").withName("demo");
    StoreCluster last = gone.get();
    last.getMetadata().setFinalizers(List.of());
    client.resource(last).update();
    gone.delete();

    ownership.finalizeDeletion(cluster("Delete"));

    assertThat(owned()).containsExactlyInAnyOrder("demo-1", "demo-2");
  }

  @Test
  void volumesGo_whenThePolicyWasChangedToDeleteAMomentBefore() {
    create(cluster("Retain"));
    client.resource(record()).create();
    new Ownership(client, _ -> {}).finalizeDeletion(cluster("Delete"));
    assertThat(owned()).hasSize(2);
    assertThat(finalizers()).containsExactly("other/one");
  }

  @Test
  void volumesGo_whenEverythingElseWasCollectedAlready_butNoCopyOfThem() {
    create(cluster("Retain"));
    client
        .resource(ClusterObjects.volume(cluster("Retain"), "demo-1-backup", 1, Scheme.HTTP))
        .create();
    new Ownership(client, _ -> {}).finalizeDeletion(cluster("Delete"));
    assertThat(owned()).containsExactlyInAnyOrder("demo-1", "demo-2");
  }

  @Test
  void volumesGetNoOwner_whenTheyWereOrphaned() {
    create(cluster("Delete"));
    StoreMember orphan = record();
    orphan.getMetadata().setOwnerReferences(List.of());
    client.resource(orphan).create();
    new Ownership(client, _ -> {}).finalizeDeletion(cluster("Delete"));
    assertThat(owned()).isEmpty();
    assertThat(finalizers()).containsExactly("other/one");
  }

  @Test
  void recordAndItsVolume_getTheirLabelsBack() {
    ClusterSettings settings = cluster("Retain");
    PersistentVolumeClaim claim = ClusterObjects.volume(settings, "demo-1", 1, Scheme.HTTP);
    claim.getMetadata().setLabels(Map.of());
    String uid = client.resource(claim).create().getMetadata().getUid();
    StoreMember record = record();
    record.getMetadata().setLabels(Map.of());
    record = client.resource(record).create();
    record.setStatus(new StoreMemberStatus("Voter", "id", "http://a", uid, null, null, null));
    client.resource(record).updateStatus();

    var ownership = new Ownership(client, _ -> {});
    ownership.mark(settings);
    ownership.mark(settings);

    assertThat(List.of(client.resource(record).get(), claims().getFirst()))
        .allSatisfy(object ->
            assertThat(object.getMetadata().getLabels())
                .containsEntry(Labels.CLUSTER, "demo")
                .containsEntry(Labels.CLUSTER_UID, "u1"));
  }

  @Test
  void inherit_takesWhatOneEarlierClusterLeft_andNothingElse() {
    ClusterSettings before = cluster("Retain");
    ClusterSettings now = new ClusterSettings(before.naming(), "u2", before.spec());
    create(before);
    client.resource(ClusterObjects.clientService(before)).create();
    ClusterSettings other = new ClusterSettings(before.naming(), "u0", before.spec());
    client.resource(ClusterObjects.volume(other, "demo-3", 1, Scheme.HTTP)).create();
    new Ownership(client, _ -> {}).inherit(now);
    assertThat(claims())
        .filteredOn(claim -> Labels.areOf(now, claim.getMetadata().getLabels()))
        .extracting(claim -> claim.getMetadata().getName())
        .containsExactlyInAnyOrder("demo-1", "demo-2");
    assertThat(client.services().inNamespace("default").list().getItems())
        .as("it has an owner")
        .noneMatch(service -> Labels.areOf(now, service.getMetadata().getLabels()));
  }
}
