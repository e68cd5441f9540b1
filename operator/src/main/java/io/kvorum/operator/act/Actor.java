package io.kvorum.operator.act;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.dsl.Resource;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreMember;
import io.kvorum.crds.StoreOperation;
import io.kvorum.operator.observe.Applied;
import io.kvorum.operator.observe.OperationText;
import io.kvorum.operator.observe.Sight;
import io.kvorum.operator.observe.StatusText;
import io.kvorum.operator.plan.Health;
import io.kvorum.operator.plan.Member;
import io.kvorum.operator.plan.MemberRecord;
import io.kvorum.operator.plan.Request;
import io.kvorum.operator.plan.Scheme;
import io.kvorum.operator.plan.Step;
import io.kvorum.operator.pods.ClusterObjects;
import io.kvorum.operator.pods.Labels;
import io.kvorum.operator.pods.PodTemplate;
import io.kvorum.operator.pods.Refusal;
import io.kvorum.operator.pods.Settings;
import io.kvorum.operator.store.Endpoint;
import io.kvorum.operator.store.StoreException;
import io.kvorum.operator.store.Stores;
import java.net.HttpURLConnection;
import java.time.Instant;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Makes the one write a step asks for. Each is safe to repeat and safe beside a second operator:
/// names are unique, deletions name a UID, changes of the membership name an ID.
public final class Actor {

  public static final String FIELD_MANAGER = "kvorum-operator";

  private static final PatchContext APPLY =
      new PatchContext.Builder()
          .withPatchType(PatchType.SERVER_SIDE_APPLY)
          .withFieldManager(FIELD_MANAGER)
          .withForce(true)
          .build();

  private final KubernetesClient client;
  private final Stores stores;
  private final RecentWrites recent;
  private final Applied applied;
  private final Ownership ownership;

  public Actor(KubernetesClient client, Stores stores, RecentWrites recent, Applied applied) {
    this.client = client;
    this.stores = stores;
    this.recent = recent;
    this.applied = applied;
    this.ownership = new Ownership(client, recent);
  }

  /// `SaveLatches` is a write of the cluster's status, which belongs to the caller. What Kubernetes
  /// refuses is an outcome for the status to tell; when it cannot answer, the caller tries again.
  public Outcome perform(Settings settings, Sight sight, Step step) {
    try {
      return step.mustBeFresh() && !isUpToDate(settings, sight)
          ? new Outcome.NotMade("the StoreCluster's status changed in the meantime")
          : write(settings, sight, step);
    } catch (KubernetesClientException e) {
      if (e.getCode() == HttpURLConnection.HTTP_CONFLICT
          || e.getCode() == HttpURLConnection.HTTP_NOT_FOUND) {
        return new Outcome.Conflict(Refusal.message(e));
      }
      return new Outcome.Refused(Refusal.words(e).orElseThrow(() -> e));
    }
  }

  /// Asks the API itself: a cache may not know yet that the cluster was formed.
  private boolean isUpToDate(Settings settings, Sight sight) {
    StoreCluster there =
        client
            .resources(StoreCluster.class)
            .inNamespace(settings.naming().namespace())
            .withName(settings.naming().cluster())
            .get();
    return there != null
        && StatusText.latches(there.getStatus()).equals(sight.observed().latches());
  }

  private Outcome write(Settings settings, Sight sight, Step step) {
    String namespace = settings.naming().namespace();
    return switch (step) {
      case Step.ApplySupport support -> apply(settings, support);
      case Step.Inherit _ -> ownership.inherit(settings);
      case Step.CreateRecord create -> create(settings, ClusterObjects.record(settings, create));
      case Step.SaveRecord save -> save(namespace, sight, save);
      case Step.SaveRequest save -> save(namespace, save, sight.observed().now());
      case Step.DeleteRecord(var name, var _) ->
          delete(client.resources(StoreMember.class).inNamespace(namespace).withName(name));
      case Step.CreateVolume(var name, var bytes, var scheme, var _) ->
          create(settings, ClusterObjects.volume(settings, name, bytes, scheme));
      case Step.GrowVolume(var name, var bytes, var _) -> grow(namespace, name, bytes);
      case Step.DeleteVolume(var name, var uid, var _) ->
          delete(client.persistentVolumeClaims().inNamespace(namespace).withName(name), name, uid);
      case Step.CreatePod pod -> createPod(settings, pod);
      case Step.DeletePod delete -> delete(namespace, delete);
      case Step.LabelPod label -> label(namespace, label);
      case Step.AddLearner add -> announce(settings, sight, add);
      case Step.Promote(var _, var id, var _) ->
          onStore(sight, null, endpoint -> stores.promote(endpoint, id));
      case Step.MoveLeader(var from, var to, var _) ->
          onStore(sight, from, endpoint -> stores.moveLeader(endpoint, to));
      case Step.RemoveMember(var _, var id, var _) ->
          onStore(sight, null, endpoint -> stores.remove(endpoint, id));
      case Step.UpdatePeerUrl(var _, var id, var url, var _) ->
          onStore(sight, null, endpoint -> stores.updatePeerUrl(endpoint, id, url));
      case Step.SaveLatches _ -> new Outcome.Nothing();
      case Step.Wait _ -> new Outcome.Nothing();
      case Step.Done _ -> new Outcome.Nothing();
    };
  }

  private Outcome apply(Settings settings, Step.ApplySupport support) {
    return switch (support.what()) {
      case PEER_SERVICE -> apply(settings, ClusterObjects.peerService(settings));
      case CLIENT_SERVICE -> apply(settings, ClusterObjects.clientService(settings));
      case DISRUPTION_BUDGET ->
          apply(settings, ClusterObjects.disruptionBudget(settings, support.value()));
      case BOOTSTRAP_STATE ->
          apply(settings, ClusterObjects.bootstrapState(settings, support.value() == 1));
      case DELETION_WAITS -> ownership.letDeletionWait(settings, support.value() == 1);
      case VOLUMES_MARKED -> ownership.mark(settings);
    };
  }

  /// Only over an object that is this cluster's, which the UID makes sure of.
  private Outcome apply(Settings settings, HasMetadata object) {
    HasMetadata there = client.resource(object).get();
    if (there != null) {
      if (!ClusterObjects.isOwn(settings, there)) {
        return notOurs(object);
      }
      object.getMetadata().setUid(there.getMetadata().getUid());
    }
    HasMetadata answer = client.resource(object).patch(APPLY);
    object.getMetadata().setUid(null);
    applied.remember(object, answer);
    return written(answer);
  }

  private static Outcome notOurs(HasMetadata object) {
    return new Outcome.Refused(
        "%s %s already exists and does not belong to this cluster"
            .formatted(object.getKind(), object.getMetadata().getName()));
  }

  private Outcome createPod(Settings settings, Step.CreatePod step) {
    String fault = PodTemplate.fault(settings);
    return fault.isEmpty()
        ? create(settings, ClusterObjects.pod(settings, step))
        : new Outcome.Refused(fault);
  }

  /// An object of the name that is this cluster's was made by an earlier pass, and may have lost
  /// the labels by which it is seen; one that is not is in the way.
  private Outcome create(Settings settings, HasMetadata object) {
    try {
      return written(client.resource(object).create());
    } catch (KubernetesClientException e) {
      if (e.getCode() != HttpURLConnection.HTTP_CONFLICT) {
        throw e;
      }
      HasMetadata there = client.resource(object).get();
      if (there != null && !ClusterObjects.isOwn(settings, there)) {
        return notOurs(object);
      }
      if (there != null && !Labels.areWhole(settings, there)) {
        ownership.claim(settings, there);
      }
      throw e;
    }
  }

  /// A member is in the store's list only with a record: caches may show one that is gone.
  private Outcome announce(Settings settings, Sight sight, Step.AddLearner add) {
    StoreMember there =
        client
            .resources(StoreMember.class)
            .inNamespace(settings.naming().namespace())
            .withName(add.member())
            .get();
    return there == null
        ? new Outcome.NotMade("StoreMember " + add.member() + " no longer exists")
        : onStore(sight, null, endpoint -> stores.addLearner(endpoint, add.peerUrl()));
  }

  /// By its version: a record may have changed and changed back, and a late write would date an
  /// outage from before the member's recovery.
  private Outcome save(String namespace, Sight sight, Step.SaveRecord save) {
    StoreMember there =
        client.resources(StoreMember.class).inNamespace(namespace).withName(save.member()).get();
    if (there == null) {
      return new Outcome.NotMade("StoreMember " + save.member() + " no longer exists");
    }
    StoreMember seen = sight.records().get(save.member());
    if (seen == null
        || !there
            .getMetadata()
            .getResourceVersion()
            .equals(seen.getMetadata().getResourceVersion())) {
      return new Outcome.NotMade("StoreMember " + save.member() + " changed in the meantime");
    }
    if (!save.record().peerUrl().equals(save.before().peerUrl())) {
      noteScheme(namespace, save.member(), save.record());
    }
    there.setStatus(StatusText.text(save.record()));
    return written(client.resource(there).updateStatus());
  }

  /// Only over the progress that was seen: a late write would start a finished operation again.
  private Outcome save(String namespace, Step.SaveRequest save, Instant now) {
    Request seen = save.request();
    StoreOperation there =
        client.resources(StoreOperation.class).inNamespace(namespace).withName(seen.name()).get();
    if (there == null
        || !there.getMetadata().getUid().equals(seen.uid())
        || !OperationText.progress(there).equals(seen.progress())) {
      return new Outcome.NotMade("StoreOperation %s has changed".formatted(seen.name()));
    }
    there.setStatus(OperationText.status(there, save.progress(), now));
    return written(client.resource(there).updateStatus());
  }

  private void noteScheme(String namespace, String name, MemberRecord record) {
    var claim = client.persistentVolumeClaims().inNamespace(namespace).withName(name);
    HasMetadata there = claim.get();
    if (there != null && there.getMetadata().getUid().equals(record.volumeUid())) {
      String patch =
          "{\"metadata\":{\"annotations\":{\"%s\":\"%s\"}}}"
              .formatted(Labels.PEER_SCHEME, Scheme.of(record.peerUrl()).text());
      recent.wrote(claim.patch(merge(), patch));
    }
  }

  private Outcome grow(String namespace, String name, long bytes) {
    String patch =
        "{\"spec\":{\"resources\":{\"requests\":{\"storage\":\"%d\"}}}}".formatted(bytes);
    return written(
        client
            .persistentVolumeClaims()
            .inNamespace(namespace)
            .withName(name)
            .patch(merge(), patch));
  }

  private Outcome label(String namespace, Step.LabelPod label) {
    String patch =
        "{\"metadata\":{\"uid\":\"%s\",\"labels\":{\"%s\":\"%s\"}}}"
            .formatted(label.uid(), Labels.ROLE, label.role().text());
    return written(
        client.pods().inNamespace(namespace).withName(label.member()).patch(merge(), patch));
  }

  private static PatchContext merge() {
    return new PatchContext.Builder()
        .withPatchType(PatchType.JSON_MERGE)
        .withFieldManager(FIELD_MANAGER)
        .build();
  }

  /// A Pod whose volume stays is deleted only while that is so: caches may be behind.
  private Outcome delete(String namespace, Step.DeletePod delete) {
    String name = delete.member();
    if (!delete.withVolume()) {
      var claim = client.persistentVolumeClaims().inNamespace(namespace).withName(name).get();
      if (claim != null && claim.getMetadata().getDeletionTimestamp() != null) {
        return new Outcome.NotMade("PersistentVolumeClaim " + name + " is being deleted");
      }
    }
    return delete(client.pods().inNamespace(namespace).withName(name), name, delete.uid());
  }

  private static Outcome delete(Resource<?> resource) {
    resource.delete();
    return new Outcome.Made();
  }

  /// Only the object that was seen: one made meanwhile under the same name stays.
  private static <T extends HasMetadata> Outcome delete(
      Resource<T> resource, String name, String uid) {
    T there = resource.get();
    if (there == null || !uid.equals(there.getMetadata().getUid())) {
      return new Outcome.NotMade(name + " was deleted or recreated in the meantime");
    }
    resource.lockResourceVersion(there.getMetadata().getResourceVersion()).delete();
    return new Outcome.Made();
  }

  private Outcome written(@Nullable HasMetadata object) {
    if (object != null) {
      recent.wrote(object);
    }
    return new Outcome.Made();
  }

  /// The call goes to the member with this ID, or to the leader by its own word.
  private Outcome onStore(Sight sight, @Nullable String id, Consumer<Endpoint> call) {
    for (Member member : sight.observed().members()) {
      if (member.health() instanceof Health.Up up
          && up.memberId().equals(Objects.requireNonNullElse(id, up.leaderId()))) {
        Endpoint endpoint = sight.endpoints().get(member.name());
        return endpoint == null
            ? new Outcome.NotMade(member.name() + " has no IP address")
            : tried(endpoint, call);
      }
    }
    return new Outcome.NotMade("the leader is not responding");
  }

  private static Outcome tried(Endpoint endpoint, Consumer<Endpoint> call) {
    try {
      call.accept(endpoint);
      return new Outcome.Made();
    } catch (StoreException e) {
      return new Outcome.NotMade(Objects.requireNonNullElse(e.getMessage(), "refused"));
    }
  }
}
