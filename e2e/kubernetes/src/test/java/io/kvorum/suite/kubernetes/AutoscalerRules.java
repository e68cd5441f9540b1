package io.kvorum.suite.kubernetes;

import com.fasterxml.jackson.databind.JsonNode;

/// What differs between the two autoscalers that clouds run.
enum AutoscalerRules {
  /// It judges a Pod as the scheduler does. Its platform cordons the nodes that it drains.
  CLUSTER_AUTOSCALER,

  /// It does not support all that the scheduler does, and drains with a taint instead of a cordon.
  KARPENTER;

  /// Whether the autoscaler does nothing for a Pod with this required node affinity.
  boolean ignores(JsonNode nodeAffinity) {
    return this == KARPENTER
        && (nodeAffinity.findValue("matchFields") != null
            || nodeAffinity.findValuesAsText("key").contains(Cloud.HOSTNAME));
  }

  /// Whether it knows where this PersistentVolume is. Karpenter overlooks the node of a local one.
  boolean locates(JsonNode volume) {
    return this == CLUSTER_AUTOSCALER
        || !(volume.path("spec").has("local") || volume.path("spec").has("hostPath"));
  }
}
