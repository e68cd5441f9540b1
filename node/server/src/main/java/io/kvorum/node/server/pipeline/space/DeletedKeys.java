package io.kvorum.node.server.pipeline.space;

import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.kv.read.KeyWalk;
import io.kvorum.node.core.kv.read.ReadView;
import java.util.stream.Stream;

/// Adds up the keys that a command may delete, as [ReadView#liveKeyBytes] counts them.
final class DeletedKeys {
  private static final int ROW_BYTES = 30;

  private final long limitBytes;
  private long bytes;

  private DeletedKeys(long limitBytes) {
    this.limitBytes = limitBytes;
  }

  /// Reads the keys, and stops beyond the limit.
  static long bytesOf(Command command, ReadView view, long limitBytes) {
    var keys = new DeletedKeys(limitBytes);
    keys.add(command, view);
    return keys.bytes;
  }

  static boolean mayDelete(Object request) {
    return request instanceof Command.Txn txn
        ? Stream.concat(txn.success().stream(), txn.failure().stream())
            .anyMatch(DeletedKeys::mayDelete)
        : request instanceof Command.DeleteRange || request instanceof Command.LeaseRevoke;
  }

  private void add(Object request, ReadView view) {
    if (request instanceof Command.Txn txn) {
      Stream.concat(txn.success().stream(), txn.failure().stream())
          .forEach(each -> add(each, view));
    } else if (request instanceof Command.LeaseRevoke(long lease)) {
      var _ = view.allAttached(lease, this::count);
    } else if (request instanceof Command.DeleteRange delete && !delete.range().isEmpty()) {
      try (KeyWalk walk = view.present().walk(delete.range())) {
        while (walk.next() && count(walk.key())) {
          // The condition counts.
        }
      }
    }
  }

  private boolean count(Bytes key) {
    bytes += ROW_BYTES + key.length();
    return bytes <= limitBytes;
  }
}
