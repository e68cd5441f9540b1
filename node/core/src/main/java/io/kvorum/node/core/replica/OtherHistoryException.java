package io.kvorum.node.core.replica;

import io.kvorum.node.core.raft.MemberId;
import java.util.Collection;

/// Other members of its cluster hold other data than this one. It must stop, or it would go on
/// serving its own data beside theirs. That does not say whose data is right.
public final class OtherHistoryException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  private OtherHistoryException(String message) {
    super(message);
  }

  static OtherHistoryException outnumbered(Collection<String> conflicts) {
    return new OtherHistoryException(
        "this member's data does not fit that of a majority of its cluster, as happens when a data"
            + " directory is restored, emptied or copied by hand; nothing was changed: "
            + String.join("; ", conflicts));
  }

  static OtherHistoryException supersededBy(MemberId peer, String conflict) {
    return new OtherHistoryException(
        ("member %s has removed this member and serves other data, as after --force-new-cluster;"
                + " nothing was changed; if this member's data is right, stop that member and its"
                + " peers, and start this one again: %s")
            .formatted(peer, conflict));
  }
}
