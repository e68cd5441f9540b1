package io.kvorum.operator.members;

import io.kvorum.operator.model.SpaceUsage;
import io.kvorum.operator.store.AdminClient;
import io.kvorum.operator.store.AdminClient.StatusOutcome;
import io.kvorum.operator.store.MemberEndpoint;
import io.kvorum.operator.store.MemberReply;
import io.kvorum.operator.store.StatusReply;
import io.kvorum.operator.store.StoreException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/// Asks whether the members still answer as they did in a pass. A hung member causes no event in
/// Kubernetes, and this costs a fraction of a pass.
public final class MemberCheck {
  /// Space counts in steps of this many percent. Every threshold of the rules is a multiple of it.
  private static final int PERCENT_STEP = 5;

  /// How often a serving voter is asked at most. It has no news while another member starts, and a
  /// young JVM spends much CPU time on each answer.
  private static final Duration REST_OF_A_VOTER = Duration.ofSeconds(1);

  /// The member list, and the member that served it.
  record Listing(MemberEndpoint from, List<MemberReply> entries) {}

  private final AdminClient stores;
  private final InstantSource clock;
  private final Map<String, MemberEndpoint> endpoints;
  private final List<MemberEndpoint> watched;
  private final Map<String, Long> quotaBytes;
  private final @Nullable Listing listing;
  private final Map<String, List<?>> expected;
  private final Map<String, StatusOutcome.Replied> latest = new ConcurrentHashMap<>();

  /// The members that were no serving voters in the pass.
  private final Map<String, MemberEndpoint> awaited;

  private volatile Instant allAskedAt;

  /// The maps are by the members' names.
  ///
  /// @param watched those whose [AdminClient#watchLeader] must be renewed after a lost connection
  /// @param listing null if the members' statuses are enough
  MemberCheck(
      AdminClient stores,
      InstantSource clock,
      Map<String, MemberEndpoint> endpoints,
      List<MemberEndpoint> watched,
      Map<String, Long> quotaBytes,
      Map<String, StatusOutcome> statuses,
      @Nullable Listing listing) {
    this.stores = stores;
    this.clock = clock;
    this.endpoints = endpoints;
    this.watched = watched;
    this.quotaBytes = quotaBytes;
    this.listing = listing;
    this.expected = essentials(statuses);
    this.awaited = new HashMap<>(endpoints);
    awaited.keySet().removeIf(name -> isServingVoter(statuses.get(name)));
    this.allAskedAt = clock.instant();
  }

  private static boolean isServingVoter(@Nullable StatusOutcome outcome) {
    return outcome instanceof StatusOutcome.Replied(var reply)
        && !reply.leader().isEmpty()
        && !reply.learner()
        && !reply.closed();
  }

  /// Whether an answer differs in something that the planner or the status goes by. Any thread may
  /// call it.
  public boolean findsChange() {
    Instant now = clock.instant();
    if (Duration.between(allAskedAt, now).abs().compareTo(REST_OF_A_VOTER) < 0) {
      return !awaited.isEmpty() && differ(awaited.keySet(), stores.statusesOfSome(awaited));
    }
    allAskedAt = now;
    if (differ(endpoints.keySet(), stores.statuses(endpoints))
        || (listing != null && !stillServes(listing))) {
      return true;
    }
    watched.forEach(stores::watchLeader);
    return false;
  }

  private boolean differ(Set<String> asked, Map<String, StatusOutcome> statuses) {
    statuses.forEach((name, outcome) -> {
      if (outcome instanceof StatusOutcome.Replied replied) {
        latest.put(name, replied);
      }
    });
    Map<String, List<?>> found = essentials(statuses);
    return asked.stream().anyMatch(name -> !Objects.equals(found.get(name), expected.get(name)));
  }

  /// The last reply of each member to this check. A recovery must know their revisions.
  public Collection<StatusOutcome> replies() {
    return List.copyOf(latest.values());
  }

  /// The list is linearizable, so it also proves the quorum.
  private boolean stillServes(Listing before) {
    try {
      return stores.members(before.from()).equals(before.entries());
    } catch (StoreException _) {
      return false;
    }
  }

  /// A silent member is left out, whatever the cause.
  private Map<String, List<?>> essentials(Map<String, StatusOutcome> statuses) {
    var all = new HashMap<String, List<?>>();
    statuses.forEach((name, outcome) -> {
      if (outcome instanceof StatusOutcome.Replied(var reply)) {
        all.put(name, essentials(reply, Objects.requireNonNull(quotaBytes.get(name))));
      }
    });
    return all;
  }

  /// All of a reply but what changes with every write.
  private static List<?> essentials(StatusReply reply, long quotaBytes) {
    SpaceUsage space = reply.space();
    return List.of(
        reply.clusterId(),
        reply.memberId(),
        reply.leader(),
        reply.learner(),
        reply.version(),
        reply.featureLevel(),
        reply.throttlingMillicores(),
        reply.alarms(),
        reply.stateId(),
        reply.degradation().isEmpty(),
        reply.closed(),
        reply.snapshotPercents(),
        reply.incompatiblePeers(),
        steps(space.databaseBytes(), quotaBytes),
        steps(space.liveBytes(), quotaBytes),
        steps(space.diskTotalBytes() - space.diskFreeBytes(), space.diskTotalBytes()));
  }

  private static long steps(long part, long whole) {
    return whole == 0 ? 0 : 100 * part / whole / PERCENT_STEP;
  }
}
