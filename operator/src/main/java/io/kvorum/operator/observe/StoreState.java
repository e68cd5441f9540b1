package io.kvorum.operator.observe;

import io.fabric8.kubernetes.api.model.Pod;
import io.kvorum.crds.StoreMember;
import io.kvorum.operator.plan.Latches;
import io.kvorum.operator.plan.Listed;
import io.kvorum.operator.plan.Reading;
import io.kvorum.operator.pods.Settings;
import io.kvorum.operator.store.Endpoint;
import io.kvorum.operator.store.Stores.StatusOutcome;
import java.util.Collection;
import java.util.List;
import java.util.Map;

/// What the members of a cluster say. The operator asks them; `kubectl kvorum` cannot reach them,
/// and reads what the operator has written down.
public interface StoreState {

  /// What each member says of itself and where it was asked, by name, and the store's member list.
  record Answers(
      Map<String, StatusOutcome> statuses,
      Map<String, Endpoint> endpoints,
      Reading<List<Listed>> list) {}

  Answers ask(
      Settings settings, Latches latches, Collection<StoreMember> records, Map<String, Pod> pods);
}
