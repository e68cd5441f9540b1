package io.kvorum.operator.observe;

import io.kvorum.crds.StoreMember;
import io.kvorum.operator.plan.ObservedState;
import io.kvorum.operator.store.MemberEndpoint;
import io.kvorum.operator.tls.TlsState;
import java.time.Instant;
import java.util.List;
import java.util.Map;

/// One observation of a cluster: the planner's input, details for the status, the members'
/// endpoints, and the StoreMembers as they were read.
public record ClusterView(
    ObservedState observed,
    Map<String, Details> details,
    Map<String, MemberEndpoint> endpoints,
    Map<String, StoreMember> records,
    TlsState encryption) {

  /// Details of a member that only the status needs. `trouble` is Kubernetes' message on why the
  /// Pod is not running. `since` is the Pod's creation time.
  public record Details(
      String node,
      String version,
      int featureLevel,
      long dbSize,
      List<String> errors,
      String trouble,
      Instant since) {

    public static final Details NONE = new Details("", "", 0, 0, List.of(), "", Instant.MAX);
  }
}
