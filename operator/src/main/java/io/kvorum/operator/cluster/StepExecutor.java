package io.kvorum.operator.cluster;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.dsl.Resource;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.kvorum.crds.StoreMember;
import io.kvorum.crds.StoreOperation;
import io.kvorum.node.proto.standby.StandbyGrpc;
import io.kvorum.operator.certificates.CertificateObserver;
import io.kvorum.operator.kubernetes.ApiRejection;
import io.kvorum.operator.kubernetes.KubernetesClients;
import io.kvorum.operator.kubernetes.RecentWrites;
import io.kvorum.operator.kubernetes.StoreStates;
import io.kvorum.operator.members.MemberMapper;
import io.kvorum.operator.members.PodDryRun;
import io.kvorum.operator.model.Change;
import io.kvorum.operator.model.ClusterRecord;
import io.kvorum.operator.model.DataOrigin;
import io.kvorum.operator.model.MemberHealth;
import io.kvorum.operator.model.ObservedMember;
import io.kvorum.operator.model.ObservedState;
import io.kvorum.operator.model.OperationRequest;
import io.kvorum.operator.model.RestoreJobState;
import io.kvorum.operator.model.Scheme;
import io.kvorum.operator.model.Situation;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.model.StepOutcome;
import io.kvorum.operator.model.StoreMemberRecord;
import io.kvorum.operator.objects.ClusterObjects;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.operator.objects.Labels;
import io.kvorum.operator.objects.MemberArguments;
import io.kvorum.operator.objects.PodScheduling;
import io.kvorum.operator.objects.PodTemplate;
import io.kvorum.operator.recovery.RecoveryRules;
import io.kvorum.operator.recovery.RecoverySteps;
import io.kvorum.operator.standby.StandbySteps;
import io.kvorum.operator.store.AdminClient;
import io.kvorum.operator.store.MemberEndpoint;
import io.kvorum.operator.store.StoreException;
import io.kvorum.operator.users.ClosingSteps;
import java.net.HttpURLConnection;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Performs the write that a step asks for. Every write is idempotent and safe if two operators
/// run: names are unique, deletions check the UID, and membership changes use the member ID.
public final class StepExecutor {

  private final KubernetesClient client;
  private final AdminClient stores;
  private final RecentWrites recent;
  private final AppliedObjects applied;
  private final Ownership ownership;
  private final Map<String, Set<RestoreJobState.Fallback>> fallbacks = new HashMap<>();
  private final CertificateObserver certificates;
  private final Function<Boolean, Optional<String>> awaitedAccounts;

  /// @param awaitedAccounts the value of [Labels#AWAITED_ACCOUNTS] for a Pod that is created now,
  ///   given whether an edit restarts its member
  public StepExecutor(
      KubernetesClient client,
      AdminClient stores,
      RecentWrites recent,
      AppliedObjects applied,
      CertificateObserver certificates,
      Function<Boolean, Optional<String>> awaitedAccounts) {
    this.awaitedAccounts = awaitedAccounts;
    this.certificates = certificates;
    this.client = client;
    this.stores = stores;
    this.recent = recent;
    this.applied = applied;
    this.ownership = new Ownership(client, recent);
  }

  /// A rejection by Kubernetes is returned as an outcome. Other API errors are thrown, and the
  /// caller retries.
  public StepOutcome perform(ClusterSettings settings, ClusterView view, Step step) {
    try {
      return step.mustBeFresh() && !isUpToDate(settings, view)
          ? new StepOutcome.NotApplied("the StoreState changed in the meantime")
          : write(settings, view, step);
    } catch (KubernetesClientException e) {
      if (e.getCode() == HttpURLConnection.HTTP_CONFLICT
          || e.getCode() == HttpURLConnection.HTTP_NOT_FOUND) {
        return new StepOutcome.Conflict(ApiRejection.message(e));
      }
      String why = ApiRejection.messageOf(e).orElseThrow(() -> e);
      return ApiRejection.isInvalid(e) && isBuiltFromSpec(step)
          ? StepOutcome.Rejected.permanently(why)
          : new StepOutcome.Rejected(why);
    }
  }

  /// A patch of another kind is invalid too if its object was just replaced. A dry run judges Pods.
  private static boolean isBuiltFromSpec(Step step) {
    return step instanceof Step.ApplyPeerService
        || step instanceof Step.ApplyClientService
        || step instanceof Step.CreateVolume
        || step instanceof Step.CreateFencedVolume
        || step instanceof Step.CreateJob
        || step instanceof Step.CreateCheck;
  }

  /// Performs a step of a cluster that is being deleted. Errors are thrown, and the caller retries.
  StepOutcome perform(ClusterSettings settings, Step step) {
    return switch (step) {
      case Step.SetVolumeOwner set -> ownership.setOwner(settings, set);
      case Step.RemoveFinalizer _ -> ownership.setFinalizer(settings, false);
      default -> new StepOutcome.Nothing();
    };
  }

  /// Reads from the API server, because the cache may not show yet that the cluster has
  /// bootstrapped.
  private boolean isUpToDate(ClusterSettings settings, ClusterView view) {
    return storedRecord(settings).equals(view.observed().clusterRecord());
  }

  private ClusterRecord storedRecord(ClusterSettings settings) {
    return Observer.clusterRecord(
        StoreStates.get(client, settings.naming().namespace(), settings.naming().cluster()),
        settings.uid());
  }

  private StepOutcome write(ClusterSettings settings, ClusterView view, Step step) {
    String namespace = settings.naming().namespace();
    var recovery = new RecoverySteps(client, settings, fallbacks);
    RecoveryRules.dryRuns(new Situation(settings.desired(), view.observed()), step)
        .forEach(recovery::dryRun);
    return switch (step) {
      case Step.ApplyPeerService _ -> apply(settings, ClusterObjects.peerService(settings));
      case Step.ApplyClientService _ -> apply(settings, ClusterObjects.clientService(settings));
      case Step.DeleteService(var name, var _) -> deleteService(settings, name);
      case Step.ApplyDisruptionBudget(var minAvailable, var _) ->
          apply(settings, ClusterObjects.disruptionBudget(settings, minAvailable));
      case Step.ApplyBootstrapState(var state, var _) ->
          apply(settings, ClusterObjects.bootstrapState(settings, state));
      case Step.AddFinalizer _ -> ownership.setFinalizer(settings, true);
      case Step.RemoveFinalizer _ -> ownership.setFinalizer(settings, false);
      case Step.SetVolumeOwner set -> ownership.setOwner(settings, set);
      case Step.UpdateMetadata(var object, var _) -> ownership.repair(settings, object);
      case Step.UpdateCertificates update -> certificates.steps(settings).perform(update);
      case Step.RefreshMount refresh -> certificates.steps(settings).perform(refresh, recent);
      case Step.AdoptMembers _ -> ownership.inherit(settings);
      case Step.CreateStoreMember create ->
          create(settings, ClusterObjects.record(settings, create));
      case Step.UpdateMemberState save -> save(namespace, view, save);
      case Step.UpdateOperationStatus save -> save(namespace, save, view.observed().now());
      case Step.DeleteStoreMember(var name, var uid, var _) ->
          delete(
              client.resources(StoreMember.class).inNamespace(namespace).withName(name), name, uid);
      case Step.CreateVolume volume -> createVolume(settings, view, volume);
      case Step.ExpandVolume(var name, var bytes, var _) -> grow(namespace, name, bytes);
      case Step.DeleteVolume(var name, var uid, var _) ->
          delete(client.persistentVolumeClaims().inNamespace(namespace).withName(name), name, uid);
      case Step.CreatePod pod -> createPod(settings, view, pod);
      case Step.DeletePod delete -> delete(namespace, delete);
      case Step.ConfirmVolume(var name, var uid, var memberUid, var _) ->
          annotate(
              namespace,
              name,
              uid,
              object()
                  .put(Labels.CREATED_FOR, memberUid)
                  .putNull(Labels.REDUNDANT)
                  .putNull(Labels.OTHER_DATA));
      case Step.MarkOtherData(var name, var uid, var _) ->
          annotate(namespace, name, uid, object().put(Labels.OTHER_DATA, "true"));
      case Step.RetainVolume(var name, var uid, var _) ->
          annotate(namespace, name, uid, object().put(Labels.REDUNDANT, "true"));
      case Step.LabelPod label -> label(namespace, label);
      case Step.CreateJob create -> recovery.create(create);
      case Step.CreateCheck check -> recovery.create(check);
      case Step.DeleteJob delete -> recovery.delete(delete);
      case Step.CreateFencedVolume(var volume) -> recovery.createFenced(volume);
      case Step.CreateFencedPod(var pod) -> recovery.createFenced(pod);
      case Step.FencePod fence -> recovery.fence(fence, merge());
      case Step.RetireVolume retire -> recovery.retire(retire, merge());
      case Step.CloseMember close -> ClosingSteps.close(client, namespace, close, recent);
      case Step.OpenStore open ->
          onStore(view, null, endpoint -> ClosingSteps.open(stores, endpoint, open));
      case Step.AddLearner add -> addLearner(settings, view, add);
      case Step.Promote(var _, var id, var _) ->
          onStore(view, null, endpoint -> stores.promote(endpoint, id));
      case Step.MoveLeader(var from, var to, var _) ->
          onStore(view, from, endpoint -> stores.moveLeader(endpoint, to));
      case Step.RemoveMember(var _, var id, var _, var _) ->
          onStore(view, null, endpoint -> stores.remove(endpoint, id));
      case Step.UpdatePeerUrl(var _, var id, var url, var _) ->
          onStore(view, null, endpoint -> stores.updatePeerUrl(endpoint, id, url));
      case Step.Compact(var revision, var _) ->
          onStore(view, null, endpoint -> stores.compact(endpoint, revision));
      case Step.Defragment(var _, var id, var _) ->
          onStore(view, id, endpoint -> defragment(view, endpoint, id));
      case Step.Disarm(var alarm, var _) ->
          onStore(view, null, endpoint -> stores.disarm(endpoint, alarm));
      case Step.UpdateClusterState(var record, var _) ->
          written(
              StoreStates.write(
                  client,
                  view.state(),
                  ClusterObjects.metadata(settings, settings.naming().cluster()).build(),
                  record.keepingAtFirst(settings.access().firstRecord())));
      case Step.OfStandby standby ->
          new StandbySteps(client, settings)
              .perform(
                  standby,
                  view.observed().certificates().authorities(),
                  update ->
                      stores.call(
                          view.leader().orElseThrow(), StandbyGrpc.getUpdateMethod(), update));
      case Step.Wait _ -> new StepOutcome.Nothing();
      case Step.Done _ -> new StepOutcome.Nothing();
    };
  }

  /// Applies the object only if it belongs to this cluster. The UID guards against races.
  private StepOutcome apply(ClusterSettings settings, HasMetadata object) {
    HasMetadata there = client.resource(object).get();
    if (there != null) {
      if (!ClusterObjects.isOwn(settings, there)) {
        return notOwned(object);
      }
      object.getMetadata().setUid(there.getMetadata().getUid());
    }
    HasMetadata answer =
        client.resource(object).patch(KubernetesClients.patch(PatchType.SERVER_SIDE_APPLY));
    object.getMetadata().setUid(null);
    applied.remember(object, answer);
    return written(answer);
  }

  private static StepOutcome notOwned(HasMetadata object) {
    return new StepOutcome.Rejected(
        "%s %s already exists and does not belong to this cluster"
            .formatted(object.getKind(), object.getMetadata().getName()));
  }

  /// A step that was decided before a recovery must not start a member of the old cluster.
  private StepOutcome createPod(ClusterSettings settings, ClusterView view, Step.CreatePod step) {
    if (!storedRecord(settings).origin().equals(view.observed().clusterRecord().origin())) {
      return new StepOutcome.NotApplied("a restore or recovery has moved on in the meantime");
    }
    endRestore(settings, view.observed(), step.member());
    ClusterSettings used = settings.forPod(step);
    try {
      return PodTemplate.fault(used)
          .<StepOutcome>map(StepOutcome.Rejected::new)
          .orElseGet(() -> create(used, pod(used, view, step)));
    } catch (KubernetesClientException e) {
      String why = ApiRejection.messageOf(e).orElseThrow(() -> e);
      // A dead sidecar injector may fail only the proven settings. A full quota fails any.
      return new StepOutcome.Rejected(
          why,
          step.settings() instanceof Step.PodSettings.Proven
              && view.observed().rejected().acceptsPod()
              && new PodDryRun(client).acceptsOnly(settings, used),
          false);
    }
  }

  private Pod pod(ClusterSettings used, ClusterView view, Step.CreatePod step) {
    Pod pod = ClusterObjects.pod(used, step);
    PodScheduling.avoid(pod, step.avoided(), view.observed().members());
    var situation = new Situation(used.desired(), view.observed());
    DataOrigin.ImportStage stage = situation.importStage();
    if (used.hasAdminPort() && stage != DataOrigin.ImportStage.STANDBY) {
      awaitedAccounts
          .apply(situation.runs(new Change.Restart(step.member())))
          .ifPresent(id -> pod.getMetadata().getAnnotations().put(Labels.AWAITED_ACCOUNTS, id));
    }
    return used.importFrom() != null || stage == DataOrigin.ImportStage.STANDBY
        ? MemberArguments.awaitingAuth(used, pod)
        : pod;
  }

  /// If the object already exists and is this cluster's, an earlier reconciliation created it, and
  /// its labels are restored. Otherwise it blocks the step.
  private StepOutcome create(ClusterSettings settings, HasMetadata object) {
    try {
      return written(client.resource(object).create());
    } catch (KubernetesClientException e) {
      if (e.getCode() != HttpURLConnection.HTTP_CONFLICT) {
        throw e;
      }
      HasMetadata there = client.resource(object).get();
      if (there != null && !ClusterObjects.isOwn(settings, there)) {
        return notOwned(object);
      }
      if (there != null && !Labels.hasClusterLabels(settings, there)) {
        ownership.claim(settings, there);
      }
      throw e;
    }
  }

  /// Adds a learner only if its StoreMember exists. The cache may still show a deleted one.
  private StepOutcome addLearner(ClusterSettings settings, ClusterView view, Step.AddLearner add) {
    StoreMember there =
        client
            .resources(StoreMember.class)
            .inNamespace(settings.naming().namespace())
            .withName(add.member())
            .get();
    return there == null
        ? new StepOutcome.NotApplied("StoreMember " + add.member() + " no longer exists")
        : onStore(view, null, endpoint -> stores.addLearner(endpoint, add.peerUrl()));
  }

  private StepOutcome createVolume(
      ClusterSettings settings, ClusterView view, Step.CreateVolume step) {
    var claim = ClusterObjects.volume(settings, step.member(), step.bytes(), step.peerScheme());
    StoreMember member = view.storeMembers().get(step.member());
    if (member != null) {
      claim.getMetadata().getAnnotations().put(Labels.CREATED_FOR, member.getMetadata().getUid());
    }
    view.observed()
        .clusterRecord()
        .origin()
        .restoredSource()
        .ifPresent(id -> claim.getMetadata().getAnnotations().put(Labels.RESTORED_FROM, id));
    if (step.redundant()) {
      claim.getMetadata().getAnnotations().put(Labels.REDUNDANT, "true");
      if (!view.observed().clusterRecord().bootstrapped()) {
        claim.getMetadata().getAnnotations().put(Labels.AWAITS_RESTORE, "true");
      }
    }
    return create(settings, claim);
  }

  /// Compares resource versions, because a StoreMember may have changed and changed back. A stale
  /// write would then record an outage that started before the member recovered.
  private StepOutcome save(String namespace, ClusterView view, Step.UpdateMemberState save) {
    StoreMember there =
        client.resources(StoreMember.class).inNamespace(namespace).withName(save.member()).get();
    if (there == null) {
      return new StepOutcome.NotApplied("StoreMember " + save.member() + " no longer exists");
    }
    StoreMember seen = view.storeMembers().get(save.member());
    if (seen == null
        || !there.getMetadata().getResourceVersion().equals(seen.getMetadata().getResourceVersion())
        || !there.getSpec().equals(seen.getSpec())) {
      return stale(there, "StoreMember " + save.member() + " changed in the meantime");
    }
    if (!save.record().peerUrl().equals(save.before().peerUrl())) {
      recordScheme(namespace, save.member(), save.record());
    }
    there.setSpec(MemberMapper.spec(there, save.record()));
    return written(client.resource(there).update());
  }

  /// Writes only if the progress is as observed. A stale write would restart a finished operation.
  private StepOutcome save(String namespace, Step.UpdateOperationStatus save, Instant now) {
    OperationRequest seen = save.request();
    StoreOperation there =
        client.resources(StoreOperation.class).inNamespace(namespace).withName(seen.name()).get();
    if (there == null
        || !there.getMetadata().getUid().equals(seen.uid())
        || !OperationMapper.progress(there).equals(seen.progress())) {
      return stale(there, "StoreOperation %s has changed".formatted(seen.name()));
    }
    return written(OperationMapper.write(client, there, save.progress(), now));
  }

  /// The cache gets the object, because after a change of its CRD the watch may never bring it.
  private StepOutcome stale(@Nullable HasMetadata there, String why) {
    if (there != null) {
      recent.wrote(there);
    }
    return new StepOutcome.NotApplied(why);
  }

  private void recordScheme(String namespace, String name, StoreMemberRecord record) {
    var claim = client.persistentVolumeClaims().inNamespace(namespace).withName(name);
    HasMetadata there = claim.get();
    if (there != null && there.getMetadata().getUid().equals(record.volumeUid())) {
      ObjectNode patch = object();
      patch
          .withObject("/metadata/annotations")
          .put(Labels.PEER_SCHEME, Scheme.of(record.peerUrl()).text());
      recent.wrote(claim.patch(merge(), patch.toString()));
    }
  }

  private StepOutcome grow(String namespace, String name, long bytes) {
    ObjectNode patch = object();
    patch.withObject("/metadata/annotations").put(Labels.SIZE, Long.toString(bytes));
    patch.withObject("/spec/resources/requests").put("storage", Long.toString(bytes));
    return patch(client.persistentVolumeClaims().inNamespace(namespace).withName(name), patch);
  }

  /// A restored claim loses its mark before a Pod runs on it, so a marked one has no client's
  /// write.
  private void endRestore(ClusterSettings settings, ObservedState observed, String name) {
    observed.members().stream()
        .filter(member -> member.name().equals(name) && member.seed())
        .filter(_ -> observed.leftovers().redundant().contains(name))
        .flatMap(member -> Stream.ofNullable(member.record().volumeUid()))
        .forEach(uid ->
            annotate(
                settings.naming().namespace(), name, uid, object().putNull(Labels.AWAITS_RESTORE)));
  }

  private StepOutcome annotate(String namespace, String claim, String uid, ObjectNode annotations) {
    ObjectNode patch = object();
    patch.putObject("metadata").put("uid", uid).set("annotations", annotations);
    return patch(client.persistentVolumeClaims().inNamespace(namespace).withName(claim), patch);
  }

  private StepOutcome label(String namespace, Step.LabelPod label) {
    ObjectNode patch = object();
    ObjectNode metadata = patch.putObject("metadata").put("uid", label.uid());
    metadata.putObject("labels").put(Labels.ROLE, label.role().text());
    return patch(client.pods().inNamespace(namespace).withName(label.member()), patch);
  }

  private StepOutcome patch(Resource<? extends HasMetadata> resource, ObjectNode patch) {
    return written(resource.patch(merge(), patch.toString()));
  }

  private static ObjectNode object() {
    return JsonNodeFactory.instance.objectNode();
  }

  private static PatchContext merge() {
    return KubernetesClients.patch(PatchType.JSON_MERGE);
  }

  /// Does not delete a Pod whose volume should be kept but is being deleted. The cache may not show
  /// that deletion yet.
  private StepOutcome delete(String namespace, Step.DeletePod delete) {
    String name = delete.member();
    if (!delete.withVolume()) {
      var claim = client.persistentVolumeClaims().inNamespace(namespace).withName(name).get();
      if (claim != null && claim.getMetadata().getDeletionTimestamp() != null) {
        return new StepOutcome.Conflict("PersistentVolumeClaim " + name + " is being deleted");
      }
    }
    return delete(client.pods().inNamespace(namespace).withName(name), name, delete.uid());
  }

  private StepOutcome deleteService(ClusterSettings settings, String name) {
    var service = client.services().inNamespace(settings.naming().namespace()).withName(name);
    Service there = service.get();
    return there != null && ClusterObjects.isOwned(settings, there)
        ? delete(service, name, there.getMetadata().getUid())
        : new StepOutcome.Nothing();
  }

  /// Deletes the object only if it has the observed UID, so a recreated object is kept. The cache
  /// may not show an earlier deletion yet, which must not be reported twice.
  private static <T extends HasMetadata> StepOutcome delete(
      Resource<T> resource, String name, String uid) {
    T there = resource.get();
    if (there == null || !uid.equals(there.getMetadata().getUid())) {
      return new StepOutcome.NotApplied(name + " was deleted or recreated in the meantime");
    }
    if (there.isMarkedForDeletion()) {
      return new StepOutcome.Nothing();
    }
    resource.lockResourceVersion(there.getMetadata().getResourceVersion()).delete();
    return new StepOutcome.Applied();
  }

  private StepOutcome written(@Nullable HasMetadata object) {
    if (object != null) {
      recent.wrote(object);
    }
    return new StepOutcome.Applied();
  }

  /// A member may report its status while an earlier defragmentation still blocks it. So every
  /// voter has to serve a read first.
  private void defragment(ClusterView view, MemberEndpoint endpoint, String id) {
    view.observed().members().stream()
        .filter(member -> member.record().phase().votes())
        .flatMap(member -> Stream.ofNullable(view.endpoints().get(member.name())))
        .forEach(stores::read);
    stores.defragment(endpoint, id);
  }

  /// Calls the member with this ID. If `id` is null, calls the member that reports itself as
  /// leader.
  private StepOutcome onStore(
      ClusterView view, @Nullable String id, Consumer<MemberEndpoint> call) {
    for (ObservedMember member : view.observed().members()) {
      if (member.health() instanceof MemberHealth.Up up
          && up.memberId().equals(Objects.requireNonNullElse(id, up.leaderId()))) {
        MemberEndpoint endpoint = view.endpoints().get(member.name());
        return endpoint == null
            ? new StepOutcome.NotApplied(member.name() + " has no IP address")
            : tried(endpoint, call);
      }
    }
    return new StepOutcome.NotApplied("the leader is not responding");
  }

  private static StepOutcome tried(MemberEndpoint endpoint, Consumer<MemberEndpoint> call) {
    try {
      call.accept(endpoint);
      return new StepOutcome.Applied();
    } catch (StoreException e) {
      return new StepOutcome.NotApplied(Objects.requireNonNullElse(e.getMessage(), "rejected"));
    }
  }
}
