package io.kvorum.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.server.mock.EnableKubernetesMockClient;
import io.kvorum.crds.MemberPhase;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreMember;
import io.kvorum.operator.Demo;
import io.kvorum.operator.cluster.status.OperatorMetrics;
import io.kvorum.operator.kubernetes.EventRecorder;
import io.kvorum.operator.kubernetes.InstalledCrds;
import io.kvorum.operator.members.MemberMapper;
import io.kvorum.operator.model.Scheme;
import io.kvorum.operator.model.StepOutcome;
import io.kvorum.operator.model.StoreMemberRecord;
import io.kvorum.operator.objects.ClusterObjects;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.operator.objects.Labels;
import io.kvorum.operator.objects.PodPolicy;
import io.kvorum.operator.store.AdminClient;
import io.kvorum.operator.store.SeenRevisions;
import io.kvorum.operator.users.UserReconciler;
import java.time.Clock;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/// The policy in force when a cluster is deleted decides on its volumes.
@EnableKubernetesMockClient(https = false, crud = true)
final class OwnershipTest {

  @SuppressWarnings("NullAway.Init") // The extension fills it in.
  private KubernetesClient client;

  private String uid = Demo.UID;

  private StoreCluster object(String whenDeleted) {
    StoreCluster cluster =
        Demo.cluster("storage: {retention: {whenDeleted: %s}}".formatted(whenDeleted));
    cluster.getMetadata().setUid(uid);
    cluster.getMetadata().setFinalizers(List.of(Labels.FINALIZER, "other/one"));
    return cluster;
  }

  private ClusterSettings cluster(String whenDeleted) {
    return ClusterSettings.of(object(whenDeleted), PodPolicy.DEFAULT);
  }

  private void create(String whenDeleted) {
    uid = client.resource(object(whenDeleted)).create().getMetadata().getUid();
    for (String member : List.of("demo-1", "demo-2")) {
      client.resource(ClusterObjects.volume(cluster(whenDeleted), member, 1, Scheme.HTTP)).create();
    }
  }

  private void delete(String whenDeleted) {
    var shared =
        new ManagedCluster.Shared(
            client,
            new Informers(false),
            new InstalledCrds(client),
            new UserReconciler(client, new EventRecorder(client, "test")),
            PodPolicy.DEFAULT,
            () -> new AdminClient(new SeenRevisions(), () -> {}),
            new EventRecorder(client, "test"),
            new OperatorMetrics(Clock.systemUTC()),
            () -> 1,
            Clock.systemUTC());
    try (var managed = new ManagedCluster(shared, object(whenDeleted))) {
      managed.delete(object(whenDeleted), false);
    }
  }

  private void repair(HasMetadata object) {
    assertThat(new Ownership(client, _ -> {}).repair(cluster("Delete"), Ownership.name(object)))
        .isEqualTo(new StepOutcome.Applied());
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
    return Demo.member(cluster("Delete"));
  }

  @Test
  void volumeWithOtherData_outlivesTheCluster() {
    create("Delete");
    PersistentVolumeClaim other =
        client.persistentVolumeClaims().inNamespace("default").withName("demo-2").get();
    other.getMetadata().getAnnotations().put("kvorum.io/other-data", "true");
    client.resource(other).update();

    delete("Delete");

    assertThat(owned()).containsExactly("demo-1");
  }

  @Test
  void livingCluster_ownsNoVolume() {
    create("Delete");
    assertThat(owned()).isEmpty();

    own(cluster("Delete"));
    assertThat(claims())
        .noneMatch(claim -> ClusterObjects.hasItsMetadata(cluster("Delete"), claim));
    claims().forEach(this::repair);
    assertThat(owned()).isEmpty();
  }

  @Test
  void volumesStay_whenThePolicyWasChangedToRetainAMomentBefore() {
    create("Delete");
    own(cluster("Delete"));
    delete("Retain");
    assertThat(owned()).isEmpty();
    assertThat(finalizers()).containsExactly("other/one");
  }

  @Test
  void volumesStillGo_whenAStaleCacheShowsTheDeletionAgain() {
    create("Delete");

    delete("Delete");
    var gone = client.resources(StoreCluster.class).inNamespace("default").withName("demo");
    StoreCluster last = gone.get();
    last.getMetadata().setFinalizers(List.of());
    client.resource(last).update();
    gone.delete();

    delete("Delete");

    assertThat(owned()).containsExactlyInAnyOrder("demo-1", "demo-2");
  }

  @Test
  void volumesGo_whenThePolicyWasChangedToDeleteAMomentBefore() {
    create("Retain");
    client.resource(record()).create();
    delete("Delete");
    assertThat(owned()).hasSize(2);
    assertThat(finalizers()).containsExactly("other/one");
  }

  @Test
  void volumesGo_whenEverythingElseWasCollectedAlready_butNoCopyOfThem() {
    create("Retain");
    client
        .resource(ClusterObjects.volume(cluster("Retain"), "demo-1-backup", 1, Scheme.HTTP))
        .create();
    delete("Delete");
    assertThat(owned()).containsExactlyInAnyOrder("demo-1", "demo-2");
  }

  @Test
  void volumesGetNoOwner_whenTheyWereOrphaned() {
    create("Delete");
    StoreMember orphan = record();
    orphan.getMetadata().setOwnerReferences(List.of());
    client.resource(orphan).create();
    delete("Delete");
    assertThat(owned()).isEmpty();
    assertThat(finalizers()).containsExactly("other/one");
  }

  @Test
  void recordAndItsVolume_getTheirLabelsBack() {
    ClusterSettings settings = cluster("Retain");
    PersistentVolumeClaim claim = ClusterObjects.volume(settings, "demo-1", 1, Scheme.HTTP);
    claim.getMetadata().setLabels(Map.of());
    String volumeUid = client.resource(claim).create().getMetadata().getUid();
    StoreMember record = record();
    record.getMetadata().setLabels(Map.of());
    record = client.resource(record).create();
    record.setSpec(
        MemberMapper.spec(
            record,
            new StoreMemberRecord(MemberPhase.VOTER, "http://a", "id", volumeUid, "", null, "")));
    client.resource(record).update();
    repair(record);
    repair(claim);

    assertThat(List.of(client.resource(record).get(), claims().getFirst()))
        .allSatisfy(object ->
            assertThat(object.getMetadata().getLabels())
                .containsEntry(Labels.CLUSTER, "demo")
                .containsEntry(Labels.CLUSTER_UID, uid));
  }

  @Test
  void inherit_takesLateVolumes_onlyOfTheSameCluster() {
    create("Retain");
    ClusterSettings now = Demo.settingsWithUid("u2");
    var ownership = new Ownership(client, _ -> {});
    ownership.inherit(now);
    ClusterSettings other = Demo.settingsWithUid("u0");
    client.resource(ClusterObjects.volume(other, "demo-3", 1, Scheme.HTTP)).create();
    client.resource(ClusterObjects.volume(cluster("Retain"), "demo-4", 1, Scheme.HTTP)).create();
    ownership.inherit(now);
    ownership.inherit(now);
    assertThat(claims())
        .filteredOn(claim -> Labels.areOf(now, claim.getMetadata().getLabels()))
        .extracting(claim -> claim.getMetadata().getName())
        .containsExactlyInAnyOrder("demo-1", "demo-2", "demo-4");
  }

  @Test
  void inherit_takesWhatOneEarlierClusterLeft_andNothingElse() {
    create("Retain");
    ClusterSettings before = cluster("Retain");
    ClusterSettings now = Demo.settingsWithUid("u2");
    client.resource(ClusterObjects.clientService(before)).create();
    ClusterSettings other = Demo.settingsWithUid("u0");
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
