package io.kvorum.node.server.lock;

import com.google.protobuf.ByteString;
import io.kvorum.node.proto.election.LeaderResponse;
import io.kvorum.node.proto.etcd.RangeResponse;
import io.kvorum.node.proto.etcd.ResponseHeader;
import io.kvorum.node.proto.etcd.WatchResponse;
import io.kvorum.node.proto.mvcc.Event;
import io.kvorum.node.proto.mvcc.KeyValue;
import io.kvorum.node.server.watch.LocalWatch;
import java.util.Optional;

/// Streams an election's leader to one client, and every change of leader or value. It runs until
/// it is interrupted.
final class LeaderObserver {
  private final LocalKvClient store;
  private final WaitQueue contest;
  private final PacedStream<LeaderResponse> client;

  LeaderObserver(LocalKvClient store, WaitQueue contest, PacedStream<LeaderResponse> client) {
    this.store = store;
    this.contest = contest;
    this.client = client;
  }

  void run() throws InterruptedException {
    while (true) {
      RangeResponse first = store.range(contest.first());
      if (first.getKvsCount() > 0) {
        follow(leaderResponse(first.getKvs(0), first.getHeader()));
      } else {
        Optional<LeaderResponse> leader = awaitLeader(first.getHeader().getRevision());
        if (leader.isPresent()) {
          follow(leader.get());
        }
      }
    }
  }

  /// Waits for the first leader after a revision. Returns empty if the watch is cancelled.
  private Optional<LeaderResponse> awaitLeader(long revision) throws InterruptedException {
    try (LocalWatch watch = store.watch(contest.prefix(), contest.prefixEnd(), revision + 1)) {
      for (WatchResponse response = watch.take();
          !response.getCanceled();
          response = watch.take()) {
        for (Event event : response.getEventsList()) {
          if (event.getType() == Event.EventType.PUT) {
            long at = event.getKv().getModRevision();
            return Optional.of(
                leaderResponse(
                    event.getKv(), response.getHeader().toBuilder().setRevision(at).build()));
          }
        }
      }
      return Optional.empty();
    }
  }

  /// Streams a leader's values until its key is deleted or the watch is cancelled.
  private void follow(LeaderResponse leader) throws InterruptedException {
    client.send(leader);
    long next = leader.getHeader().getRevision() + 1;
    try (LocalWatch watch = store.watch(leader.getKv().getKey(), ByteString.EMPTY, next)) {
      for (WatchResponse response = watch.take();
          !response.getCanceled();
          response = watch.take()) {
        for (Event event : response.getEventsList()) {
          if (event.getType() == Event.EventType.DELETE) {
            return;
          }
          client.send(leaderResponse(event.getKv(), response.getHeader()));
        }
      }
    }
  }

  private static LeaderResponse leaderResponse(KeyValue leader, ResponseHeader header) {
    return LeaderResponse.newBuilder().setHeader(header).setKv(leader).build();
  }
}
