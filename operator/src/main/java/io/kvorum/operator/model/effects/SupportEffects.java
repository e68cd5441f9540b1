package io.kvorum.operator.model.effects;

import io.kvorum.operator.model.ObservedState.Supports;
import io.kvorum.operator.model.Step;
import java.util.List;
import java.util.OptionalInt;

/// What steps make of a cluster's supporting objects.
public final class SupportEffects {
  private SupportEffects() {}

  public static Supports apply(Supports there, Step.OfSupports step) {
    return switch (step) {
      case Step.ApplyPeerService _ -> there.withPeerService(true);
      case Step.ApplyClientService _ -> there.withClientService(true);
      case Step.DeleteService delete ->
          there.withFormerServices(without(there.formerServices(), delete.name()));
      case Step.ApplyDisruptionBudget apply ->
          there.withDisruptionBudget(OptionalInt.of(apply.minAvailable()));
      case Step.ApplyBootstrapState apply -> there.withBootstrapState(apply.state());
      case Step.AddFinalizer _ -> there.withHasFinalizer(true);
      case Step.RemoveFinalizer _ -> there.withHasFinalizer(false);
      case Step.UpdateMetadata update ->
          there.withMislabelled(without(there.mislabelled(), update.object()));
    };
  }

  private static <T> List<T> without(List<T> all, T one) {
    return all.stream().filter(each -> !each.equals(one)).toList();
  }
}
