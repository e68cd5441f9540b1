package io.kvorum.operator.cluster;

import io.fabric8.kubernetes.api.model.Event;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.Node;
import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.api.model.Status;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreState;
import io.kvorum.operator.certificates.SampleCertificates;
import io.kvorum.operator.cluster.status.StatusBuilder;
import io.kvorum.operator.cluster.status.StepResult;
import io.kvorum.operator.kubernetes.StoreStates;
import io.kvorum.operator.kubernetes.Trimming;
import io.kvorum.operator.members.MemberStatusSource;
import io.kvorum.operator.model.CertificateState;
import io.kvorum.operator.model.ClusterRecord;
import io.kvorum.operator.model.Decision;
import io.kvorum.operator.model.Naming;
import io.kvorum.operator.model.ObservedState;
import io.kvorum.operator.model.PodState;
import io.kvorum.operator.model.ReadResult;
import io.kvorum.operator.model.Scheme;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.objects.ClusterObjects;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.operator.objects.ObjectCache;
import io.kvorum.operator.objects.PodPolicy;
import io.kvorum.operator.store.AdminClient;
import java.time.Clock;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/// Builds, observes and plans a made-up cluster in memory, so that the first real one does not wait
/// for classes to load. It makes no request and no connection.
public final class WarmUp {
  private static final String NAME = "warm-up";

  private WarmUp() {}

  /// Loads the classes.
  ///
  /// @param client the operator's, for its serialization
  public static void run(KubernetesClient client) {
    KubernetesSerialization json = client.getKubernetesSerialization();
    Clock clock = Clock.systemUTC();
    var cluster = new StoreCluster();
    cluster.setMetadata(
        new ObjectMetaBuilder().withName(NAME).withNamespace(NAME).withUid(NAME).build());
    ClusterSettings settings = ClusterSettings.of(cluster, PodPolicy.DEFAULT);
    cluster.setSpec(settings.spec());
    AdminClient.warmUp(SampleCertificates.issue(clock.instant()));

    List<HasMetadata> objects = objects(settings);
    for (HasMetadata object : objects) {
      object.getMetadata().setUid(NAME);
      object.getMetadata().setCreationTimestamp(clock.instant().toString());
    }
    MemberStatusSource silent =
        (_, _, _, _) ->
            new MemberStatusSource.Answers(Map.of(), Map.of(), new ReadResult.Known<>(List.of()));
    ClusterView view =
        new Observer(client, new Sample(objects), silent, new AppliedObjects(), clock)
            .observe(cluster, settings, new Observer.Environment(CertificateState.NONE, Map.of()));
    Decision decision = Planner.next(settings.desired(), view.observed());
    cluster.setStatus(
        StatusBuilder.of(
            cluster, settings, view.observed(), view.details(), StepResult.of(decision)));

    Stream.concat(objects.stream(), Stream.of(cluster, new Secret(), new Event()))
        .forEach(object -> Trimming.trim(json.clone(object)));
    json.clone(new Status());
  }

  private static List<HasMetadata> objects(ClusterSettings settings) {
    String member = settings.naming().member(1);
    String peerUrl = settings.naming().peerUrl(member, Scheme.HTTPS);
    var state = new StoreState();
    state.setMetadata(ClusterObjects.metadata(settings, NAME).build());
    state.setSpec(StoreStates.spec(NAME, ClusterRecord.NONE.formed("1")));
    return List.of(
        state,
        ClusterObjects.peerService(settings),
        ClusterObjects.clientService(settings),
        ClusterObjects.disruptionBudget(settings, 1),
        ClusterObjects.bootstrapState(settings, ObservedState.BootstrapState.EXISTING),
        ClusterObjects.record(
            settings, new Step.CreateStoreMember(member, 1, Step.Origin.FIRST, peerUrl, "")),
        ClusterObjects.volume(settings, member, 1, Scheme.HTTPS),
        ClusterObjects.pod(
            settings,
            new Step.CreatePod(
                member, Step.StartsAs.EXISTING, List.of(), Scheme.HTTPS, PodState.Role.VOTER, "")));
  }

  /// It has all objects of the member, so the observer asks the API server for none.
  private record Sample(List<HasMetadata> objects) implements ObjectCache {
    @Override
    public <T extends HasMetadata> List<T> list(Class<T> type, Naming cluster) {
      return objects.stream().filter(type::isInstance).map(type::cast).toList();
    }

    @Override
    public <T extends HasMetadata> Optional<T> get(Class<T> type, String namespace, String name) {
      return list(type, new Naming(NAME, namespace)).stream()
          .filter(object -> object.getMetadata().getName().equals(name))
          .findFirst();
    }

    @Override
    public List<Node> nodes() {
      return List.of();
    }

    @Override
    public boolean mayCreatePods(String namespace) {
      return false;
    }
  }
}
