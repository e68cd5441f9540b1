package io.kvorum.node.core.kv.apply;

import io.kvorum.node.core.kv.model.ResponseBudget;
import org.jspecify.annotations.Nullable;

/// The memory that the callers of a batch's entries have for their responses.
@FunctionalInterface
public interface ResponseBudgets {
  ResponseBudgets NONE = _ -> null;

  /// The budget of the entry at this position in the batch; null if it shares
  /// [ApplyBounds#answerBytes] with the others. It is asked for again if the batch starts over.
  @Nullable ResponseBudget of(int position);
}
