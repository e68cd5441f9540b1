package io.kvorum.node.client.identity;

import com.google.common.net.InetAddresses;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/// The cluster behind the endpoints of a program that runs for long and was told no cluster ID.
///
/// A restore, a recovery or a cut-over changes the ID, and the program must then go on. So it stays
/// with its cluster until another one proves to be the successor, in one of three ways:
///
/// - Its own cluster is gone, and a member of the other advertises the name of its endpoint. A
///   stranger on a reused address has another name.
/// - Its own cluster is gone, and all endpoints lead to the other. None of them may be the name of
///   a former member, but a Service leads wherever its owner wants.
/// - Most endpoints have led to the other for longer than DNS is late.
public final class FollowedCluster implements Addressee {

  /// The DNS of Kubernetes caches an address for 30 seconds.
  static final Duration LATE_DNS = Duration.ofSeconds(40);

  /// An open connection is judged each second, so an older answer is that of a closed one.
  static final Duration ANSWER_LIFE = Duration.ofSeconds(5);

  private final IntSupplier endpoints;
  private final Duration firstWait;
  private final LongSupplier nanoTime;
  private final Map<InetSocketAddress, Answer> answers = new HashMap<>();

  /// The endpoints that are names of the followed cluster's members.
  private final Set<InetSocketAddress> memberNames = new HashSet<>();

  /// 0 until a cluster is chosen.
  private long clusterId;

  /// The cluster that answers at an endpoint, and when it was first and last seen there.
  private record Answer(
      InetSocketAddress endpoint,
      long clusterId,
      boolean isOwnName,
      long firstNanos,
      long lastNanos) {}

  /// @param endpoints the number of endpoints
  /// @param firstWait how long the first choice waits for most endpoints to agree
  public FollowedCluster(IntSupplier endpoints, Duration firstWait, LongSupplier nanoTime) {
    this.endpoints = endpoints;
    this.firstWait = firstWait;
    this.nanoTime = nanoTime;
  }

  /// For a client that tries these endpoints one after the other. It begins with the first answer.
  public static FollowedCluster inTurn(Collection<?> endpoints) {
    int count = Set.copyOf(endpoints).size();
    return new FollowedCluster(() -> count, Duration.ZERO, System::nanoTime);
  }

  synchronized long clusterId() {
    return clusterId;
  }

  @Override
  public synchronized Verdict judge(InetSocketAddress endpoint, Identity found) {
    long now = nanoTime.getAsLong();
    Answer answer = note(endpoint, found, now);
    long other = found.clusterId();
    if (other != clusterId && (clusterId == 0 ? isFirstChoice(other, now) : succeeds(other, now))) {
      clusterId = other;
      memberNames.clear();
    }
    if (other == clusterId && answer.isOwnName()) {
      memberNames.add(endpoint);
    }
    return clusterId == 0 ? Verdict.UNDECIDED : Verdict.of(other == clusterId);
  }

  private Answer note(InetSocketAddress endpoint, Identity found, long now) {
    answers.values().removeIf(each -> now - each.lastNanos() > ANSWER_LIFE.toNanos());
    Answer old = answers.get(endpoint);
    String host = endpoint.getHostString();
    var answer =
        new Answer(
            endpoint,
            found.clusterId(),
            // Whoever has an IP address may advertise it.
            !InetAddresses.isInetAddress(host) && found.advertises(host),
            old != null && old.clusterId() == found.clusterId() ? old.firstNanos() : now,
            now);
    answers.put(endpoint, answer);
    return answer;
  }

  private boolean isFirstChoice(long id, long now) {
    long most =
        answers.values().stream()
            .map(each -> count(each.clusterId(), _ -> true))
            .max(Comparator.naturalOrder())
            .orElseThrow();
    return isMost(count(id, _ -> true))
        || (count(id, _ -> true) == most
            && count(id, each -> now - each.firstNanos() >= firstWait.toNanos()) > 0);
  }

  private boolean succeeds(long id, long now) {
    boolean isGone = count(clusterId, _ -> true) == 0;
    return (isGone && count(id, Answer::isOwnName) > 0)
        || (isGone
            && count(id, each -> !memberNames.contains(each.endpoint())) >= endpoints.getAsInt())
        || isMost(count(id, each -> now - each.firstNanos() >= LATE_DNS.toNanos()));
  }

  private boolean isMost(long count) {
    return count > endpoints.getAsInt() / 2;
  }

  private long count(long id, Predicate<Answer> condition) {
    return answers.values().stream()
        .filter(each -> each.clusterId() == id)
        .filter(condition)
        .count();
  }
}
