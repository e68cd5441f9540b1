package io.kvorum.operator.users;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.kvorum.node.net.users.ManagedUsers;
import io.kvorum.node.proto.tenancy.SetOwnerRequest;
import io.kvorum.node.proto.tenancy.TenancyGrpc;
import io.kvorum.operator.kubernetes.KubernetesClients;
import io.kvorum.operator.kubernetes.RecentWrites;
import io.kvorum.operator.members.PodMapper;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.model.StepOutcome;
import io.kvorum.operator.objects.Labels;
import io.kvorum.operator.store.AdminClient;
import io.kvorum.operator.store.MemberEndpoint;

/// Performs the steps of [ClosingRules].
public final class ClosingSteps {
  private ClosingSteps() {}

  /// Writes only if the annotation is as observed. A member may wait for a later one already.
  public static StepOutcome close(
      KubernetesClient client, String namespace, Step.CloseMember step, RecentWrites recent) {
    var pod = client.pods().inNamespace(namespace).withName(step.member());
    Pod there = pod.get();
    if (there == null
        || !there.getMetadata().getUid().equals(step.uid())
        || !PodMapper.annotation(there, Labels.AWAITED_ACCOUNTS).equals(step.before())) {
      return new StepOutcome.NotApplied("Pod " + step.member() + " changed in the meantime");
    }
    var patch = JsonNodeFactory.instance.objectNode();
    patch
        .putObject("metadata")
        .put("resourceVersion", there.getMetadata().getResourceVersion())
        .putObject("annotations")
        .put(Labels.AWAITED_ACCOUNTS, step.awaited());
    recent.wrote(pod.patch(KubernetesClients.patch(PatchType.JSON_MERGE), patch.toString()));
    return new StepOutcome.Applied();
  }

  public static void open(AdminClient stores, MemberEndpoint leader, Step.OpenStore step) {
    var request =
        SetOwnerRequest.newBuilder()
            .setRole(ManagedUsers.AGREED_ROLE)
            .setOwner(String.join(",", step.ids()));
    var _ = stores.call(leader, TenancyGrpc.getSetOwnerMethod(), request.build());
  }
}
