package io.kvorum.operator.kubernetes;

import io.fabric8.kubernetes.api.model.ObjectMeta;

/// A StoreState has the format of a later operator. Its object is left alone, because the record
/// may be that of a change that this operator cannot finish.
public final class NewerRecordException extends RuntimeException {

  NewerRecordException(ObjectMeta state, long found, int known) {
    super(
        "StoreState %s/%s has format %d, but this operator supports formats up to %d; install the newer operator again"
            .formatted(state.getNamespace(), state.getName(), found, known));
  }
}
