package io.kvorum.operator.standby;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.apps.StatefulSetBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.crds.ObjectRef;
import io.kvorum.crds.StoreOperation;
import io.kvorum.crds.StoreOperationSpec;
import io.kvorum.node.proto.standby.StandbyState;
import io.kvorum.node.proto.standby.UpdateStandbyRequest;
import io.kvorum.node.proto.standby.UpdateStandbyResponse;
import io.kvorum.node.standby.CoordinatorRules;
import io.kvorum.operator.kubernetes.ApiRejection;
import io.kvorum.operator.model.Naming;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.model.StepOutcome;
import io.kvorum.operator.objects.ClusterObjects;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.operator.objects.Labels;
import io.kvorum.operator.store.StoreException;
import java.net.HttpURLConnection;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;

/// Performs the steps of an import and its cut-over.
public final class StandbySteps {
  /// etcd's graceful stop waits for its clients, which wait for it to stop. With 0 Kubernetes would
  /// not confirm that the process has ended.
  static final long SOURCE_GRACE_SECONDS = 1;

  /// Each copied lease raises the version too, and leaves the record as it is.
  private static final int MAX_ATTEMPTS = 10;

  private final KubernetesClient client;
  private final ClusterSettings settings;
  private final String namespace;

  public StandbySteps(KubernetesClient client, ClusterSettings settings) {
    this.client = client;
    this.settings = settings;
    this.namespace = settings.naming().namespace();
  }

  /// Performs a step. `store` calls the leader, and `authorities` are the CAs as observed.
  public StepOutcome perform(
      Step.OfStandby step,
      String authorities,
      Function<UpdateStandbyRequest, UpdateStandbyResponse> store) {
    return switch (step) {
      case Step.CreateAgent(var members, var _) ->
          AgentPods.command(settings, members)
              .rejection()
              .<StepOutcome>map(StepOutcome.Rejected::permanently)
              .orElseGet(() -> create(AgentPods.pod(settings, members, authorities)));
      case Step.DeleteAgent(var pod, var _) -> delete(Pod.class, pod);
      case Step.UpdateStandby update -> update(update, store);
      case Step.OpenStandby open -> {
        StepOutcome opened = update(open.update(), store);
        yield opened instanceof StepOutcome.Applied && open.redirect() != null
            ? redirect(open.redirect())
            : opened;
      }
      case Step.RedirectClients redirect -> redirect(redirect);
      case Step.CreateReimport reimport -> create(operation(reimport));
      case Step.DeleteReimport(var name, var _) -> delete(StoreOperation.class, name);
    };
  }

  private StepOutcome create(HasMetadata object) {
    client.resource(object).create();
    return new StepOutcome.Applied();
  }

  private StepOutcome delete(Class<? extends HasMetadata> type, String name) {
    client.resources(type).inNamespace(namespace).withName(name).delete();
    return new StepOutcome.Applied();
  }

  /// A call that keeps failing counts as a conflict, so that repairs get their turn.
  private static StepOutcome update(
      Step.UpdateStandby step, Function<UpdateStandbyRequest, UpdateStandbyResponse> store) {
    StandbyState state = step.before();
    try {
      for (int attempt = 0;
          attempt < MAX_ATTEMPTS
              && state.getClusterId() == step.before().getClusterId()
              && state.getRecord().equals(step.before().getRecord());
          attempt++) {
        UpdateStandbyResponse response = store.apply(CoordinatorRules.update(state, step.record()));
        if (response.getResult() == UpdateStandbyResponse.Result.APPLIED) {
          return new StepOutcome.Applied();
        }
        state = response.getState();
      }
      return new StepOutcome.NotApplied("the standby's record changed in the meantime");
    } catch (StoreException e) {
      return new StepOutcome.Conflict(String.valueOf(e.getMessage()));
    }
  }

  /// The Pods go before the scale. Otherwise the StatefulSet's controller would be first, and the
  /// kubelet would begin to stop them with their full grace period.
  private StepOutcome redirect(Step.RedirectClients step) {
    Optional<String> forbidden = settings.policy().rejectionOfRedirection();
    if (forbidden.isPresent()) {
      return StepOutcome.Rejected.permanently(forbidden.get());
    }
    if (step.service() != null) {
      patchService(step.service(), List.of());
    }
    step.pods()
        .forEach(pod ->
            client
                .pods()
                .inNamespace(namespace)
                .withName(pod)
                .withGracePeriod(SOURCE_GRACE_SECONDS)
                .delete());
    if (step.statefulSet() != null) {
      scaleDown(step.statefulSet(), List.of());
    }
    return new StepOutcome.Applied();
  }

  /// Why Kubernetes rejects a dry run of the changes to the Service and the StatefulSet.
  Optional<String> denial(StoreOperationSpec.CutOver asked) {
    try {
      if (asked.serviceRef() != null) {
        patchService(asked.serviceRef().name(), List.of("All"));
      }
      if (asked.statefulSetRef() != null) {
        scaleDown(asked.statefulSetRef().name(), List.of("All"));
      }
      return Optional.empty();
    } catch (KubernetesClientException e) {
      return e.getCode() == HttpURLConnection.HTTP_NOT_FOUND
          ? Optional.empty()
          : Optional.of(ApiRejection.messageOf(e).orElseThrow(() -> e));
    }
  }

  private void patchService(String name, List<String> dryRun) {
    Service service = client.services().inNamespace(namespace).withName(name).get();
    if (service != null) {
      client
          .resource(service)
          .patch(patch(dryRun), Serialization.asJson(redirection(service, settings)));
    }
  }

  /// The patch records etcd's selector and ports for the way back. A further cut-over keeps that
  /// record.
  static List<Map<String, Object>> redirection(Service service, ClusterSettings settings) {
    var edits = new ArrayList<Map<String, Object>>();
    edits.add(
        add("/spec/selector", ClusterObjects.clientService(settings).getSpec().getSelector()));
    SourceObjects.clientPorts(service)
        .forEach(at -> edits.add(add("/spec/ports/" + at + "/targetPort", Naming.CLIENT_PORT)));
    Map<String, String> former = service.getSpec().getSelector();
    if (!former.containsKey(Labels.CLUSTER)) {
      if (service.getMetadata().getAnnotations().isEmpty()) {
        edits.add(add("/metadata/annotations", Map.of()));
      }
      edits.add(add(annotation(Labels.FORMER_SELECTOR), Serialization.asJson(former)));
      var targets = new TreeMap<Integer, Object>();
      service
          .getSpec()
          .getPorts()
          .forEach(each -> targets.put(each.getPort(), each.getTargetPort()));
      edits.add(add(annotation(Labels.FORMER_PORTS), Serialization.asJson(targets)));
    }
    return edits;
  }

  private static String annotation(String name) {
    return "/metadata/annotations/" + name.replace("/", "~1");
  }

  /// With the object given, the client does not read it first.
  private void scaleDown(String name, List<String> dryRun) {
    client
        .resource(
            new StatefulSetBuilder()
                .withNewMetadata()
                .withNamespace(namespace)
                .withName(name)
                .endMetadata()
                .build())
        .subresource("scale")
        .patch(patch(dryRun), Serialization.asJson(List.of(add("/spec/replicas", 0))));
  }

  private static PatchContext patch(List<String> dryRun) {
    return new PatchContext.Builder().withPatchType(PatchType.JSON).withDryRun(dryRun).build();
  }

  private static Map<String, Object> add(String path, Object value) {
    return Map.of("op", "add", "path", path, "value", value);
  }

  private StoreOperation operation(Step.CreateReimport step) {
    var operation = new StoreOperation();
    operation.setMetadata(
        new ObjectMetaBuilder()
            .withName(step.name())
            .withNamespace(namespace)
            .withOwnerReferences(ClusterObjects.owner(settings))
            .build());
    operation.setSpec(
        StoreOperationSpec.of(
            new ObjectRef(settings.naming().cluster()),
            new StoreOperationSpec.Restore(
                step.clusterId(), null, null, null, null, null, true, null, null),
            (int) step.ttl().toSeconds()));
    return operation;
  }
}
