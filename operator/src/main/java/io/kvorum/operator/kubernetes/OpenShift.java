package io.kvorum.operator.kubernetes;

import io.fabric8.kubernetes.api.model.APIGroupList;
import io.fabric8.kubernetes.client.KubernetesClient;

/// Detects OpenShift by its API groups, which any account may list.
public final class OpenShift {
  /// The group of the security context constraints, which assign user IDs.
  private static final String GROUP = "security.openshift.io";

  private OpenShift() {}

  /// Throws if the lookup fails. A wrong guess would produce rejected Pods or unwritable volumes.
  public static boolean isDetected(KubernetesClient client) {
    APIGroupList list = client.getApiGroups();
    return list != null
        && list.getGroups().stream().anyMatch(group -> GROUP.equals(group.getName()));
  }
}
