package io.kvorum.node.server.http.v2;

import io.kvorum.node.core.json.JsonText;
import io.kvorum.node.server.status.DurationHistogram;
import io.kvorum.node.server.status.MemberCounters;
import io.kvorum.node.server.status.PeerCounters;
import io.kvorum.node.server.status.RaftStatus;
import java.util.Arrays;
import java.util.StringJoiner;
import java.util.function.LongSupplier;

/// The `/v2/stats` pages for this member and its followers.
final class V2Stats {

  private static final long NANOS = 1_000_000_000;
  private static final double MILLIS = 1_000;

  private final RaftStatus raft;
  private final MemberCounters counters;
  private final String name;
  private final LongSupplier nanosNow;
  private final long started;
  private long leader;
  private long leadingSince;

  V2Stats(RaftStatus raft, MemberCounters counters, String name, LongSupplier nanosNow) {
    this.raft = raft;
    this.counters = counters;
    this.name = name;
    this.nanosNow = nanosNow;
    started = nanosNow.getAsLong();
    leadingSince = started;
  }

  static String id(long id) {
    return Long.toHexString(id);
  }

  /// Records the current leader, and when this member first saw it.
  synchronized void poll() {
    long now = raft.leaderId();
    if (now != leader) {
      leader = now;
      leadingSince = nanosNow.getAsLong();
    }
  }

  synchronized String self() {
    poll();
    boolean leads = leader == raft.memberId();
    return "{\"name\":%s,\"id\":\"%s\",\"state\":\"%s\",\"startTime\":\"%s\",\"leaderInfo\":{\"leader\":\"%s\",\"uptime\":\"%s\",\"startTime\":\"%s\"}}"
        .formatted(
            JsonText.quote(name),
            id(raft.memberId()),
            leads ? "StateLeader" : "StateFollower",
            V2EventJson.time(started),
            leader == 0 ? "" : id(leader),
            duration(nanosNow.getAsLong() - leadingSince),
            V2EventJson.time(leadingSince));
  }

  /// Formats a duration like "1h2m3.4s".
  private static String duration(long nanos) {
    long seconds = nanos / NANOS;
    long hours = seconds / 3_600;
    long minutes = seconds / 60 % 60;
    String rest = "%d.%09d".formatted(seconds % 60, nanos % NANOS).replaceAll("\\.?0+$", "") + "s";
    if (hours > 0) {
      return hours + "h" + minutes + "m" + rest;
    }
    return minutes > 0 ? minutes + "m" + rest : rest;
  }

  boolean leads() {
    return raft.isLeader();
  }

  /// Returns the followers' heartbeat statistics, with times in milliseconds.
  String followers() {
    var followers = new StringJoiner(",", "{", "}");
    for (long id : raft.cluster().members().keySet().stream().map(m -> m.value()).toList()) {
      if (id != raft.memberId()) {
        followers.add("\"" + id(id) + "\":" + follower(counters.peer(id)));
      }
    }
    return "{\"leader\":\"%s\",\"followers\":%s}".formatted(id(raft.memberId()), followers);
  }

  private static String follower(PeerCounters counters) {
    DurationHistogram.Read trips = counters.roundTrips.read();
    long count = Arrays.stream(trips.counts()).sum();
    double average = count == 0 ? 0 : trips.sumSeconds() * MILLIS / count;
    return "{\"latency\":{\"average\":%s},\"counts\":{\"fail\":%d,\"success\":%d}}"
        .formatted(average, counters.messagesDropped.sum(), count);
  }
}
