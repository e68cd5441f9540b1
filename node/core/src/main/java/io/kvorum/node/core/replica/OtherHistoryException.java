package io.kvorum.node.core.replica;

import java.util.Collection;

/// A majority of its cluster holds other data than this member. It must stop, or it would go on
/// serving its own data beside theirs. That does not say whose data is right.
public final class OtherHistoryException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  OtherHistoryException(Collection<String> conflicts) {
    super(
        "this member's data does not fit that of a majority of its cluster, as happens when a data"
            + " directory is restored, emptied or copied by hand; nothing was changed: "
            + String.join("; ", conflicts));
  }
}
