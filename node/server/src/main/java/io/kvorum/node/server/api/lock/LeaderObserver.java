package io.kvorum.node.server.api.lock;

import com.google.protobuf.ByteString;
import io.kvorum.node.proto.election.LeaderResponse;
import io.kvorum.node.proto.etcd.RangeResponse;
import io.kvorum.node.proto.etcd.ResponseHeader;
import io.kvorum.node.proto.etcd.WatchResponse;
import io.kvorum.node.proto.mvcc.Event;
import io.kvorum.node.proto.mvcc.KeyValue;
import io.kvorum.node.server.api.watch.LocalWatch;

/// Streams an election's leader to one client, and every change of leader or value. It runs until
/// it is interrupted.
final class LeaderObserver {
  private final LocalKvClient store;
  private final WaitQueue contest;
  private final PacedStream<LeaderResponse> client;

  /// The leader's key at `revision`; empty if there is none. Values may be large, and are not kept.
  private ByteString leader = ByteString.EMPTY;

  private long revision;

  LeaderObserver(LocalKvClient store, WaitQueue contest, PacedStream<LeaderResponse> client) {
    this.store = store;
    this.contest = contest;
    this.client = client;
  }

  void run() throws InterruptedException {
    while (true) {
      leader = store.range(contest.first(), this::sendFirst);
      if (leader.isEmpty()) {
        watch(contest.prefix(), contest.prefixEnd(), this::awaitLeader);
      }
      if (!leader.isEmpty()) {
        watch(leader, ByteString.EMPTY, this::follow);
      }
    }
  }

  private ByteString sendFirst(RangeResponse first) throws InterruptedException {
    revision = first.getHeader().getRevision();
    if (first.getKvsCount() == 0) {
      return ByteString.EMPTY;
    }
    send(first.getKvs(0), first.getHeader());
    return first.getKvs(0).getKey();
  }

  /// Watches until `step` returns true, or the watch is cancelled.
  private void watch(ByteString key, ByteString end, LocalWatch.Use<WatchResponse, Boolean> step)
      throws InterruptedException {
    try (LocalWatch watch = store.watch(key, end, revision + 1, /* noPuts= */ false)) {
      boolean done;
      do {
        done = watch.take(response -> response.getCanceled() || step.apply(response));
      } while (!done);
    }
  }

  /// Sends the first leader. Returns whether there is one.
  private boolean awaitLeader(WatchResponse response) throws InterruptedException {
    for (Event event : response.getEventsList()) {
      if (event.getType() == Event.EventType.PUT) {
        leader = event.getKv().getKey();
        revision = event.getKv().getModRevision();
        send(event.getKv(), response.getHeader().toBuilder().setRevision(revision).build());
        return true;
      }
    }
    return false;
  }

  /// Sends the leader's values. Returns whether its key is deleted.
  private boolean follow(WatchResponse response) throws InterruptedException {
    for (Event event : response.getEventsList()) {
      if (event.getType() == Event.EventType.DELETE) {
        return true;
      }
      send(event.getKv(), response.getHeader());
    }
    return false;
  }

  private void send(KeyValue kv, ResponseHeader header) throws InterruptedException {
    client.send(LeaderResponse.newBuilder().setHeader(header).setKv(kv).build());
  }
}
