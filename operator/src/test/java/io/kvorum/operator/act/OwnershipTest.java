package io.kvorum.operator.act;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.server.mock.EnableKubernetesMockClient;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.crds.StoreCluster;
import io.kvorum.operator.plan.Scheme;
import io.kvorum.operator.plan.Step;
import io.kvorum.operator.pods.ClusterObjects;
import io.kvorum.operator.pods.Labels;
import io.kvorum.operator.pods.Settings;
import java.util.List;
import org.junit.jupiter.api.Test;

/// The policy in force when a cluster is deleted decides on its volumes.
@EnableKubernetesMockClient(https = false, crud = true)
final class OwnershipTest {

  @SuppressWarnings("NullAway.Init") // The extension fills it in.
  private KubernetesClient client;

  private Settings cluster(String onClusterDelete) {
    return Settings.of(
        Serialization.unmarshal(
            """
            metadata: {name: demo, namespace: default, uid: u1, finalizers: [%s, other/one]}
            spec: {version: "1", storage: {retention: {onClusterDelete: %s}}}
            """
                .formatted(Labels.FINALIZER, onClusterDelete),
            StoreCluster.class));
  }

  private void create(Settings settings) {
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

  @Test
  void volumesStay_whenThePolicyWasChangedToRetainAMomentBefore() {
    create(cluster("Delete"));
    assertThat(claims()).allMatch(claim -> !claim.getMetadata().getOwnerReferences().isEmpty());
    new Ownership(client, _ -> {}).letGo(cluster("Retain"));
    assertThat(claims()).allMatch(claim -> claim.getMetadata().getOwnerReferences().isEmpty());
    assertThat(finalizers()).containsExactly("other/one");
  }

  @Test
  void volumesGo_whenThePolicyWasChangedToDeleteAMomentBefore() {
    create(cluster("Retain"));
    client
        .resource(
            ClusterObjects.record(
                cluster("Retain"), new Step.CreateRecord("demo-1", 1, true, "http://a", "")))
        .create();
    new Ownership(client, _ -> {}).letGo(cluster("Delete"));
    assertThat(claims()).allMatch(claim -> !claim.getMetadata().getOwnerReferences().isEmpty());
    assertThat(finalizers()).containsExactly("other/one");
  }

  @Test
  void volumesGetNoOwner_whenTheyWereOrphaned() {
    create(cluster("Retain"));
    new Ownership(client, _ -> {}).letGo(cluster("Delete"));
    assertThat(claims()).allMatch(claim -> claim.getMetadata().getOwnerReferences().isEmpty());
    assertThat(finalizers()).containsExactly("other/one");
  }

  @Test
  void mark_bringsOneVolumeAfterTheOtherToThePolicy() {
    create(cluster("Retain"));
    Settings changed = cluster("Delete");
    var ownership = new Ownership(client, _ -> {});
    ownership.mark(changed);
    assertThat(claims()).filteredOn(claim -> ClusterObjects.isMarked(changed, claim)).hasSize(1);
    ownership.mark(changed);
    assertThat(claims()).allMatch(claim -> ClusterObjects.isMarked(changed, claim));
  }

  @Test
  void inherit_takesWhatOneEarlierClusterLeft_andNothingElse() {
    Settings before = cluster("Retain");
    Settings now = new Settings(before.naming(), "u2", before.spec());
    create(before);
    client.resource(ClusterObjects.clientService(before)).create();
    Settings other = new Settings(before.naming(), "u0", before.spec());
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
