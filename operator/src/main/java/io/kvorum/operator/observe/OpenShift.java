package io.kvorum.operator.observe;

import io.fabric8.kubernetes.api.model.APIGroupList;
import io.fabric8.kubernetes.client.KubernetesClient;
import org.jspecify.annotations.Nullable;

/// Detects OpenShift by its API groups, which any account may list.
public final class OpenShift {

  /// The group of the security context constraints, which assign user IDs.
  private static final String GROUP = "security.openshift.io";

  private final KubernetesClient client;

  /// Null until the API server has responded.
  private @Nullable Boolean here;

  public OpenShift(KubernetesClient client) {
    this.client = client;
  }

  /// Throws if the lookup fails, and retries on the next call. A wrong guess would produce rejected
  /// Pods or unwritable volumes.
  public synchronized boolean isDetected() {
    if (here == null) {
      APIGroupList list = client.getApiGroups();
      here =
          list != null
              && list.getGroups().stream().anyMatch(group -> GROUP.equals(group.getName()));
    }
    return here;
  }
}
