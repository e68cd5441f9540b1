package io.kvorum.suite.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.suite.history.StoreClient;
import java.time.Duration;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Accidental changes with kubectl. The data survives, the status says what is wrong, and reverting
/// the change restores the cluster.
@Order(1) // It takes minutes: no run shall end with it alone.
@ExtendWith(SharedKubernetes.class)
@AnyKubernetes
@Tag("kubernetes")
final class UserErrorsIT {

  private static final Duration BOUND = ClusterFixture.SETTLES;

  /// The CRD accepts it, and only the Pod is rejected.
  private static final String INVALID_POD =
      "{\"podTemplate\":{\"spec\":{\"nodeSelector\":{\"team\":\"not valid!\"}}}}";

  private static final String IS_DEFAULT_CLASS =
      "/metadata/annotations/storageclass.kubernetes.io~1is-default-class";

  @SuppressWarnings("NullAway.Init") // Started before the first test.
  private static Kubernetes kubernetes;

  @BeforeAll
  static void start(Kubernetes shared) {
    kubernetes = shared;
  }

  @AfterEach
  void deleteClusters() {
    kubernetes.kubectl("delete", "kvc,quota", "--all", "--ignore-not-found");
  }

  // ---- what they type

  private static void apply(String name, int replicas, String storage) {
    kubernetes.applyCluster(
        name, "replicas: %d, storage: {size: 1Gi%s}".formatted(replicas, storage));
  }

  /// A cluster with a key in it.
  private static void form(String name, int replicas, String storage) {
    apply(name, replicas, storage);
    try (var client =
        new StoreClient(kubernetes.awaitEndpoints(name, replicas).getFirst(), BOUND)) {
      client.put("kept", name);
    }
  }

  /// The default StorageClass under another name, but its volumes cannot grow.
  private static String classWithoutGrowth(String name) {
    var copy =
        (ObjectNode)
            kubernetes
                .get("/apis/storage.k8s.io/v1/storageclasses")
                .path("items")
                .valueStream()
                .filter(each -> each.at(IS_DEFAULT_CLASS).asBoolean())
                .findFirst()
                .orElseThrow(() -> new AssertionError("there is no default StorageClass"));
    copy.put("apiVersion", "storage.k8s.io/v1").put("kind", "StorageClass");
    copy.put("allowVolumeExpansion", false).putObject("metadata").put("name", name);
    return copy.toString();
  }

  // ---- what must be so

  private static void assertHoldsItsData(String name, int replicas) {
    try (var client =
        new StoreClient(kubernetes.awaitEndpoints(name, replicas).getFirst(), BOUND)) {
      assertThat(client.get("kept", false).getKvsList())
          .extracting(row -> row.getValue().toStringUtf8())
          .containsExactly(name);
    }
  }

  private static void awaitCondition(String name, String type, String words) {
    kubernetes.awaitCondition(name, type, words);
  }

  private static void awaitChange(String name, String words) {
    try {
      Kubernetes.await(
          "the change of %s says: %s".formatted(name, words),
          BOUND,
          () -> kubernetes.storeCluster(name).at("/status/change").toString().contains(words));
    } catch (AssertionError e) {
      throw kubernetes.explain(name, e);
    }
  }

  private static void awaitReady(String name) {
    awaitCondition(name, "Ready", "");
  }

  private static List<String> claims(String cluster) {
    return kubernetes
        .kubectl("get", "pvc", "-l", "kvorum.io/cluster=" + cluster, "-o", "name")
        .lines()
        .toList();
  }

  @Test
  void claimOfTheOnlyMember_isDeleted_andThePodTemplateEdited() {
    form("solo", 1, "");
    kubernetes.kubectl("delete", "pvc", "solo-1", "--wait=false");
    kubernetes.patch("solo", "{\"podTemplate\":{\"metadata\":{\"labels\":{\"team\":\"a\"}}}}");
    Kubernetes.await(
        "another member has the data", BOUND, () -> !kubernetes.members("solo").contains("solo-1"));
    assertHoldsItsData("solo", 1);
  }

  @Test
  void claimsOfAllMembers_arePruned() {
    form("pruned", 3, "");
    assertThat(kubernetes.kubectl("get", "pvc", "-l", "app.kubernetes.io/instance=pruned"))
        .isEmpty();
    kubernetes.kubectl("delete", "pvc", "-l", "kvorum.io/cluster=pruned", "--wait=false");
    awaitCondition("pruned", "Degraded", "was deleted");
    Kubernetes.await(
        "no member has its first volume",
        BOUND,
        () -> kubernetes.members("pruned").stream().noneMatch(m -> m.matches("pruned-[123]")));
    assertHoldsItsData("pruned", 3);
  }

  @Test
  void cluster_isDeletedAndAppliedAgain() {
    form("again", 1, ", retention: {whenDeleted: Delete}");
    kubernetes.patch("again", "{\"storage\":{\"retention\":{\"whenDeleted\":\"Retain\"}}}");
    kubernetes.kubectl("delete", "kvc", "again");
    apply("again", 1, "");
    awaitCondition("again", "Stalled", "again-1");
    assertThat(claims("again")).containsExactly("persistentvolumeclaim/again-1");
    kubernetes.patch("again", "{\"storage\":{\"existingVolumes\":\"Adopt\"}}");
    assertHoldsItsData("again", 1);

    // As if the deletion came before the operator's next poll.
    String unheeded = "{\"paused\":true,\"storage\":{\"retention\":{\"whenDeleted\":\"Delete\"}}}";
    kubernetes.patch("again", unheeded);
    kubernetes.kubectl("delete", "kvc", "again", "--cascade=orphan");
    apply("again", 1, "");
    assertHoldsItsData("again", 1);

    kubernetes.patch("again", unheeded);
    kubernetes.kubectl("delete", "kvc", "again");
    Kubernetes.await("its volume is gone", BOUND, () -> claims("again").isEmpty());
  }

  @Test
  void editsThatKubernetesRejects_areToldAndTakenBack() {
    kubernetes.apply(classWithoutGrowth("fixed"));
    form("edited", 1, ", storageClassName: fixed");
    kubernetes.patch("edited", "{\"storage\":{\"size\":\"2Gi\"}}");
    kubernetes.awaitObstacle("edited", "must support resize");
    kubernetes.kubectl("delete", "pod", "edited-1");
    Kubernetes.await(
        "the Pod is recreated", BOUND, () -> kubernetes.endpoints("edited").size() == 1);
    kubernetes.patch("edited", "{\"storage\":{\"size\":\"1Gi\"}}");
    awaitReady("edited");

    String uid = kubernetes.pod("edited-1").at("/metadata/uid").asText();
    kubernetes.patch("edited", INVALID_POD);
    awaitCondition("edited", "Stalled", "a valid label must be");
    kubernetes.patch("edited", "{\"podTemplate\":null}");
    awaitReady("edited");
    assertThat(kubernetes.pod("edited-1").at("/metadata/uid").asText()).isEqualTo(uid);
    assertHoldsItsData("edited", 1);
  }

  @Test
  void podThatIsLost_whileTheWantedOneCannotRun_isMadeAsBefore() {
    form("lost", 1, "");
    Map.of(
            INVALID_POD,
            "a valid label must be",
            "{\"tls\":{\"client\":{\"source\":\"Secret\",\"secretRef\":{\"name\":\"none\"}}}}",
            "Secret none does not exist")
        .forEach((edit, words) -> {
          kubernetes.patch("lost", edit);
          kubernetes.awaitCause("lost", words);
          kubernetes.kubectl("delete", "pod", "lost-1");
          Kubernetes.await(
              "the Pod is recreated", BOUND, () -> kubernetes.endpoints("lost").size() == 1);
          awaitCondition("lost", "Available", "");
          kubernetes.awaitCause("lost", words);
          String uid = kubernetes.pod("lost-1").at("/metadata/uid").asText();

          kubernetes.patch(
              "lost",
              "{\"podTemplate\":null,\"tls\":{\"client\":{\"source\":\"None\",\"secretRef\":null}}}");

          awaitReady("lost");
          assertThat(kubernetes.pod("lost-1").at("/metadata/uid").asText()).isEqualTo(uid);
        });
    assertHoldsItsData("lost", 1);
  }

  @Test
  void labelsThatAreTakenOff_comeBack() {
    form("bare", 1, "");
    String uid = kubernetes.pod("bare-1").at("/metadata/uid").asText();
    String kinds = "storemembers,storestates,pods,pvc,svc,cm,pdb";
    String ours = "kvorum.io/cluster=bare,kvorum.io/cluster-uid";
    String all = kubernetes.kubectl("get", kinds, "-l", ours, "-o", "name");

    kubernetes.kubectl(
        "label",
        kinds,
        "-l",
        ours,
        "kvorum.io/cluster-",
        "kvorum.io/cluster-uid-",
        "kvorum.io/role-");

    Kubernetes.await(
        "every object has its labels",
        BOUND,
        () -> kubernetes.kubectl("get", kinds, "-l", ours, "-o", "name").equals(all));
    assertHoldsItsData("bare", 1);
    assertThat(kubernetes.pod("bare-1").at("/metadata/uid").asText()).isEqualTo(uid);
  }

  @Test
  void volumes_outliveAForegroundDeletion_asThePolicySaysByThen() {
    form("argo", 1, ", retention: {whenDeleted: Delete}");
    kubernetes.patch(
        "argo", "{\"paused\":true,\"storage\":{\"retention\":{\"whenDeleted\":\"Retain\"}}}");
    kubernetes.kubectl("delete", "kvc", "argo", "--cascade=foreground");
    apply("argo", 1, ", existingVolumes: Adopt, retention: {whenDeleted: Delete}");
    assertHoldsItsData("argo", 1);

    kubernetes.kubectl("delete", "kvc", "argo", "--cascade=foreground");
    Kubernetes.await("its volume is gone", BOUND, () -> claims("argo").isEmpty());
  }

  @Test
  void fullQuota_isTold_andLetsPodsBeRenewed() {
    form("capped", 1, "");
    Kubernetes.await(
        "no other Pod is left",
        BOUND,
        () -> kubernetes.kubectl("get", "pods", "-o", "name").lines().count() == 1);
    kubernetes.kubectl("create", "quota", "small", "--hard=pods=1");
    // A quota holds once Kubernetes has counted what is in use.
    kubernetes.kubectl(
        "wait", "quota/small", "--for=jsonpath={.status.used.pods}=1", "--timeout=2m");

    kubernetes.patch("capped", "{\"replicas\":3}");
    kubernetes.awaitObstacle("capped", "exceeded quota: small");
    kubernetes.patch(
        "capped", "{\"replicas\":1,\"podTemplate\":{\"metadata\":{\"labels\":{\"team\":\"a\"}}}}");

    Kubernetes.await(
        "the Pod is renewed",
        BOUND,
        () -> kubernetes.pod("capped-1").at("/metadata/labels/team").asText().equals("a"));
    assertHoldsItsData("capped", 1);
  }

  @Test
  void editOutsideTheWindows_waits_butARepairDoesNot() {
    form("weekly", 1, "");
    String day =
        LocalDate.now(ZoneOffset.UTC)
            .plusDays(3)
            .format(DateTimeFormatter.ofPattern("EEE", Locale.US));

    kubernetes.patch(
        "weekly",
        """
        {"maintenanceWindows": [{"days": ["%s"], "start": "02:00", "duration": "1h"}],
         "podTemplate": {"metadata": {"labels": {"team": "a"}}}}
        """
            .formatted(day));
    awaitCondition("weekly", "Reconciling", "waiting for a maintenance window");
    kubernetes.kubectl("delete", "pod", "weekly-1");

    awaitReady("weekly");
    assertHoldsItsData("weekly", 1);
  }

  @Test
  void sidecarThatCannotStart_reachesOneMemberOnly() {
    form("sidecar", 2, "");
    String containers = "{\"podTemplate\":{\"spec\":{\"containers\":[{\"name\":\"%s\",%s}]}}}";

    kubernetes.patch("sidecar", containers.formatted("store", "\"command\":[\"sh\"]"));
    awaitCondition("sidecar", "Stalled", "the operator manages: command of container store");
    kubernetes.patch("sidecar", containers.formatted("store", "\"evn\":[{}]"));
    awaitCondition("sidecar", "Stalled", "evn");
    kubernetes.patch("sidecar", containers.formatted("agent", "\"image\":\"bysubox\""));
    kubernetes.awaitObstacle("sidecar", "container agent is not ready");
    awaitChange("sidecar", "the Pod of sidecar-");
    assertThat(kubernetes.kubectl("get", "kvc", "sidecar"))
        .containsPattern("sidecar +Degraded +\\d +2 +0 ");

    kubernetes.patch(
        "sidecar",
        containers.formatted("agent", "\"image\":\"busybox:1.37\",\"command\":[\"sleep\",\"1h\"]"));
    assertHoldsItsData("sidecar", 2);
    assertThat(kubernetes.pod("sidecar-1").at("/status/containerStatuses")).hasSize(2);
  }

  @Test
  void whatBelongsToOthers_isLeftAlone() {
    kubernetes.apply(
        """
        apiVersion: v1
        kind: List
        items:
          - apiVersion: v1
            kind: PersistentVolumeClaim
            metadata: {name: shop-1}
            spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
          - apiVersion: v1
            kind: Service
            metadata: {name: shop-client}
            spec: {selector: {app: shop}, ports: [{port: 80}]}
        """);
    apply("shop", 1, "");
    kubernetes.awaitObstacle(
        "shop", "Service shop-client already exists and does not belong to this cluster");
    awaitCondition("shop", "Available", "");
    assertThat(kubernetes.members("shop")).as("shop-1 was taken").containsExactly("shop-2");
    assertThat(kubernetes.kubectl("get", "svc", "shop-client", "-o", "jsonpath={.spec.selector}"))
        .isEqualTo("{\"app\":\"shop\"}");
    kubernetes.kubectl("delete", "svc", "shop-client");
    awaitReady("shop");

    kubernetes.kubectl(
        "patch", "svc", "shop-client", "-p", "{\"spec\":{\"selector\":{\"app\":\"other\"}}}");
    Kubernetes.await(
        "the Service leads to the members again",
        BOUND,
        () ->
            !kubernetes
                .kubectl("get", "svc", "shop-client", "-o", "jsonpath={.spec.selector}")
                .contains("other"));
  }

  @ParameterizedTest
  @CsvSource({
    "budget, pdb, budget, create pdb budget --selector=app=shop --min-available=1",
    "map, configmap, map-bootstrap, create configmap map-bootstrap --from-literal=a=b"
  })
  void objectOfAnother_outlivesTheClusterOfItsName(
      String cluster, String kind, String name, String command) {
    kubernetes.kubectl(command.split(" ", -1));
    String[] look = {
      "get",
      kind,
      name,
      "-o",
      "jsonpath={.metadata['uid','labels','ownerReferences']}{.spec}{.data}"
    };
    String before = kubernetes.kubectl(look);

    apply(cluster, 3, "");
    kubernetes.awaitObstacle(
        cluster, " " + name + " already exists and does not belong to this cluster");
    kubernetes.kubectl("delete", "kvc", cluster, "--cascade=foreground");

    assertThat(kubernetes.kubectl(look)).isEqualTo(before);
  }

  @Test
  void firstMemberThatCannotStart_isToldWithItsReason() {
    kubernetes.apply(
        """
        apiVersion: kvorum.io/v1beta1
        kind: StoreCluster
        metadata: {name: typo}
        spec: {replicas: 1, image: {repository: example.org/stroe}}
        """);
    kubernetes.awaitObstacle("typo", "example.org/stroe");
    awaitCondition("typo", "Degraded", "example.org/stroe");
    kubernetes.patch("typo", "{\"image\":null}");
    awaitReady("typo");
  }

  /// The first member's Pod names no other member that it could ask who it is.
  @Test
  void dataOfMembers_isWiped() {
    form("wiped", 3, "");
    kubernetes.patch("wiped", "{\"failurePolicy\":{\"replaceAfter\":\"1h\"}}");

    for (String member : List.of("wiped-2", "wiped-1")) {
      kubernetes.wipe(member);

      Kubernetes.await(
          "another member takes the place of " + member,
          BOUND,
          () -> !kubernetes.members("wiped").contains(member));
      assertHoldsItsData("wiped", 3);
    }
  }

  @Test
  void edit_thatFitsNoNode_costsNoVolume() {
    form("picky", 3, "");
    kubernetes.patch(
        "picky",
        "{\"failurePolicy\":{\"replaceAfter\":\"1s\"},"
            + "\"podTemplate\":{\"spec\":{\"nodeSelector\":{\"disk\":\"none\"}}}}");
    awaitChange("picky", "its next Pod does not fit its node");
    kubernetes.awaitObstacle("picky", "its Pod cannot be scheduled");
    assertThat(claims("picky"))
        .contains(
            "persistentvolumeclaim/picky-1",
            "persistentvolumeclaim/picky-2",
            "persistentvolumeclaim/picky-3");
    kubernetes.patch("picky", "{\"podTemplate\":null}");
    assertHoldsItsData("picky", 3);
    assertThat(kubernetes.members("picky")).containsExactly("picky-1", "picky-2", "picky-3");
  }

  @Test
  void clusterThatWakes_keepsItsMembers() {
    form("sleepy", 3, "");
    kubernetes.patch("sleepy", "{\"replicas\":0,\"failurePolicy\":{\"replaceAfter\":\"1s\"}}");
    Kubernetes.await(
        "no Pod is left",
        BOUND,
        () -> kubernetes.kubectl("get", "pods", "-l", "kvorum.io/cluster=sleepy").isEmpty());
    kubernetes.patch("sleepy", "{\"replicas\":3}");
    assertHoldsItsData("sleepy", 3);
    assertThat(kubernetes.members("sleepy")).containsExactly("sleepy-1", "sleepy-2", "sleepy-3");
  }
}
