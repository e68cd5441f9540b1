package io.kvorum.node.proxy.grpc;

import io.grpc.Status;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// All shared watches, by kind. All watch state in the proxy belongs to one thread, the hub thread.
final class SharedWatches {

  /// The status for clients whose watches the proxy cannot resume.
  static final Status LOST =
      Status.UNAVAILABLE.withDescription("lost the member that served the watch");

  /// A shared watch may start at most this many revisions back. It reads without back pressure, so
  /// this bounds its initial burst.
  private static final long MAX_GAP = 1_000;

  /// The buffer limit for the lagging watches of all shared watches.
  private static final long MAX_KEPT_BYTES = 32 << 20;

  private final MemberWatchStream.Dependencies dependencies;
  private long keptBytes;
  private final Map<CallerCredentials, SharedWatchStream> sharedStreams = new HashMap<>();
  private final Map<ClientWatch.Kind, SharedWatch> sharedWatches = new HashMap<>();

  SharedWatches(MemberWatchStream.Dependencies dependencies) {
    this.dependencies = dependencies;
  }

  MemberWatchStream.Dependencies dependencies() {
    return dependencies;
  }

  /// Joins a watch to the shared watch of its kind, now or later. If there is none, it opens one,
  /// unless the watch is far behind.
  void share(ClientWatch watch) {
    if (watch.isAlone()) {
      return;
    }
    SharedWatch sharedWatch = sharedWatches.get(watch.kind());
    if (sharedWatch == null) {
      if (!watch.isNearlyCurrent(MAX_GAP)) {
        return;
      }
      sharedWatch = sharedStream(watch.kind().identity()).open(watch);
      sharedWatches.put(watch.kind(), sharedWatch);
    }
    sharedWatch.take(watch);
  }

  private SharedWatchStream sharedStream(CallerCredentials identity) {
    return sharedStreams.computeIfAbsent(identity, who -> new SharedWatchStream(this, who));
  }

  @Nullable SharedWatchStream findSharedStream(CallerCredentials identity) {
    return sharedStreams.get(identity);
  }

  /// Returns the shared watch that a watch has joined or waits to join.
  @Nullable SharedWatch sharedWatchOf(ClientWatch watch) {
    return sharedWatches.get(watch.kind());
  }

  void kept(long bytes) {
    keptBytes += bytes;
  }

  boolean keepsTooMuch() {
    return keptBytes > MAX_KEPT_BYTES;
  }

  void forget(SharedWatch sharedWatch) {
    sharedWatches.remove(sharedWatch.kind(), sharedWatch);
  }

  void forget(CallerCredentials identity, SharedWatchStream sharedStream) {
    sharedStreams.remove(identity, sharedStream);
  }
}
