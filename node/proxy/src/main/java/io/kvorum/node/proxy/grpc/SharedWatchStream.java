package io.kvorum.node.proxy.grpc;

import io.grpc.Metadata;
import io.grpc.Status;
import io.kvorum.node.proto.etcd.ResponseHeader;
import io.kvorum.node.proto.etcd.WatchResponse;
import io.kvorum.node.proxy.grpc.MemberWatchStream.MemberWatch;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// The stream to a member that carries all shared watches with the same credentials. It is read
/// without back pressure. If the member is lost, the watches resume on another one.
final class SharedWatchStream implements MemberWatchStream.Owner {

  private final SharedWatches shared;
  private final CallerCredentials identity;
  private final Set<SharedWatch> sharedWatches = new LinkedHashSet<>();
  private final Set<ClientWatchStream> asking = new LinkedHashSet<>();
  private final ReconnectPolicy losses = new ReconnectPolicy();
  private @Nullable MemberWatchStream stream;
  private boolean pausing;
  private ResponseHeader header = ResponseHeader.getDefaultInstance();

  SharedWatchStream(SharedWatches shared, CallerCredentials identity) {
    this.shared = shared;
    this.identity = identity;
  }

  /// The newest response header from a member.
  ResponseHeader header() {
    return header;
  }

  void heard(ResponseHeader newer) {
    if (newer.getRevision() >= header.getRevision()) {
      header = newer;
    }
  }

  /// Opens a shared watch for this watch and later ones of its kind.
  SharedWatch open(ClientWatch first) {
    var sharedWatch = new SharedWatch(this, first);
    sharedWatches.add(sharedWatch);
    if (!pausing) {
      sharedWatch.openOn(stream());
    }
    return sharedWatch;
  }

  private MemberWatchStream stream() {
    MemberWatchStream open = stream;
    if (open == null) {
      open = new MemberWatchStream(shared.dependencies(), identity, this);
      stream = open;
    }
    return open;
  }

  /// Closes a shared watch that has no clients left.
  void close(SharedWatch sharedWatch, @Nullable MemberWatch watch) {
    forget(sharedWatch);
    if (stream != null && watch != null) {
      stream.cancel(watch);
    }
    maybeClose();
  }

  void forget(SharedWatch sharedWatch) {
    sharedWatches.remove(sharedWatch);
    shared.forget(sharedWatch);
  }

  /// Closes the stream if no shared watch is left.
  void maybeClose() {
    if (sharedWatches.isEmpty()) {
      shared.forget(identity, this);
      if (stream != null) {
        stream.close();
        stream = null;
      }
      List.copyOf(asking).forEach(ClientWatchStream::askAgain);
      asking.clear();
    }
  }

  /// Counts events that were sent to several watches.
  void shared(int events, int watches) {
    shared.dependencies().metrics().sharedEvents.add((long) events * Math.max(0, watches - 1));
  }

  /// Counts the bytes that are buffered for lagging watches.
  void kept(long bytes) {
    shared.kept(bytes);
  }

  boolean keepsTooMuch() {
    return shared.keepsTooMuch();
  }

  /// Requests one progress report of the shared watches for a client's stream.
  void askProgress(ClientWatchStream client) {
    asking.add(client);
    if (stream != null) {
      stream.askProgress();
    }
  }

  void forget(ClientWatchStream client) {
    asking.remove(client);
  }

  @Override
  public void answered() {
    losses.heard(System.nanoTime());
    if (stream != null) {
      stream.readMore();
    }
  }

  @Override
  public void progress(WatchResponse answer) {
    heard(answer.getHeader());
    List<ClientWatchStream> waiting = List.copyOf(asking);
    asking.clear();
    waiting.forEach(client -> client.sharedReached(answer.getHeader()));
  }

  @Override
  public void lost(Status status, Metadata trailers) {
    stream = null;
    long pause = losses.pauseMillis(status, System.nanoTime());
    if (pause == ReconnectPolicy.GIVE_UP) {
      giveUp(status);
      return;
    }
    for (SharedWatch sharedWatch : List.copyOf(sharedWatches)) {
      if (!sharedWatch.lost()) {
        forget(sharedWatch);
      }
    }
    pausing = true;
    shared.dependencies().later(this::resume, pause, TimeUnit.MILLISECONDS);
  }

  private void resume() {
    pausing = false;
    if (sharedWatches.isEmpty()) {
      maybeClose();
      return;
    }
    MemberWatchStream next = stream();
    List.copyOf(sharedWatches).forEach(sharedWatch -> sharedWatch.openOn(next));
    if (!asking.isEmpty()) {
      next.askProgress();
    }
  }

  private void giveUp(Status status) {
    var all = new ArrayList<ClientWatch>();
    for (SharedWatch sharedWatch : List.copyOf(sharedWatches)) {
      forget(sharedWatch);
      sharedWatch.dropCandidates();
      all.addAll(sharedWatch.takeAll());
    }
    if (status.getCode() == Status.Code.RESOURCE_EXHAUSTED) {
      // One response was too large. On their own streams, only the clients that need it get the
      // error.
      for (ClientWatch watch : all) {
        if (watch.place() instanceof ClientWatch.Place.Shared) {
          watch.setAlone();
          watch.stream().leaves(watch);
        }
      }
    } else {
      endStreams(all, ReconnectPolicy.statusForClient(status));
    }
    maybeClose();
  }

  /// Ends the streams of watches that cannot continue. Their clients reconnect and resume.
  void endStreams(List<ClientWatch> watches, Status status) {
    var streams = new LinkedHashSet<ClientWatchStream>();
    watches.forEach(watch -> streams.add(watch.stream()));
    streams.forEach(client -> client.end(status, new Metadata()));
  }
}
