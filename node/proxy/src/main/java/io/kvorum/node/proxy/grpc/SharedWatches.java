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

  private static final long SHARED_WATCH_BYTES = 550;

  /// A stream leaves some memory free in proportion to its own, so that it cannot starve the
  /// others.
  private static final int USED_PER_FREE_BYTE = 15;

  private final MemberWatchStream.Dependencies dependencies;
  private final ProxyHeap heap;
  private long keptBytes;
  private final Map<CallerCredentials, SharedWatchStream> sharedStreams = new HashMap<>();
  private final Map<ClientWatch.Kind, SharedWatch> sharedWatches = new HashMap<>();

  SharedWatches(MemberWatchStream.Dependencies dependencies) {
    this.dependencies = dependencies;
    this.heap = dependencies.heap();
  }

  /// Takes the memory for a new watch, if there is enough.
  boolean maybeAdmit(ClientWatch watch, long streamBytes) {
    boolean fits = watch.bytes() + streamBytes / USED_PER_FREE_BYTE <= heap.freeForWatches();
    if (fits) {
      heap.takeForWatches(watch.bytes());
    }
    return fits;
  }

  void release(ClientWatch watch) {
    heap.takeForWatches(-watch.bytes());
  }

  MemberWatchStream.Dependencies dependencies() {
    return dependencies;
  }

  /// Joins a watch to the shared watch of its kind, now or later. If there is none, it opens one,
  /// unless the watch is far behind or memory is short.
  void share(ClientWatch watch) {
    if (watch.isAlone()) {
      return;
    }
    SharedWatch sharedWatch = sharedWatches.get(watch.kind());
    if (sharedWatch == null) {
      // Its client may be back because it was too slow for the fragments of a shared watch.
      long gap = watch.request().getFragment() ? 0 : MAX_GAP;
      if (!watch.isNearlyCurrent(gap) || heap.freeForWatches() < SHARED_WATCH_BYTES) {
        return;
      }
      heap.takeForWatches(SHARED_WATCH_BYTES);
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
    return keptBytes > heap.forBuffer();
  }

  void forget(SharedWatch sharedWatch) {
    if (sharedWatches.remove(sharedWatch.kind(), sharedWatch)) {
      heap.takeForWatches(-SHARED_WATCH_BYTES);
    }
  }

  void forget(CallerCredentials identity, SharedWatchStream sharedStream) {
    sharedStreams.remove(identity, sharedStream);
  }
}
