package io.kvorum.operator.members;

import io.kvorum.operator.model.MemberHealth;
import io.kvorum.operator.model.StoreAlarm;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongConsumer;

/// Hashes the voters in the background, all at once and at one revision. A large store takes
/// minutes, and ending the alarm takes several steps, so the hashes are kept.
///
/// A new alarm, a new voter or a restart makes it begin again. So does a round in which a call has
/// failed, or a compaction has come between two hashes.
final class HashComparison {
  /// A small store is compared within one observation.
  private static final long FIRST_WAIT_MILLIS = 1_000;

  /// @param process differs after a restart, which may have changed the data
  /// @param hash blocks, passes on the compact revision, and returns "" if it fails
  record Voter(String process, Function<LongConsumer, String> hash) {}

  private final Map<String, CompletableFuture<String>> calls = new TreeMap<>();
  private Set<Long> compactions = Set.of();
  private List<StoreAlarm> alarms = List.of();
  private boolean hasFailed;

  /// The hashes so far, by the voters' names.
  Map<String, String> poll(List<StoreAlarm> raised, Map<String, Voter> voters) {
    boolean hasNewAlarm = !alarms.containsAll(raised);
    alarms = raised;
    if (raised.isEmpty()) {
      hasFailed = false;
      return Map.of();
    }
    List<String> processes = voters.values().stream().map(Voter::process).toList();
    keepOnly(processes);
    if (hasNewAlarm || !calls.keySet().containsAll(processes)) {
      begin(voters);
    }
    var hashes = new TreeMap<String, String>();
    voters.forEach((name, voter) ->
        hashes.put(
            name, Objects.requireNonNull(calls.get(voter.process())).getNow(MemberHealth.HASHING)));
    if (hashes.containsValue(MemberHealth.HASHING)) {
      // Attempts that keep failing are no progress.
      return hasFailed ? Map.of() : hashes;
    }
    hasFailed = hashes.containsValue("") || compactions.size() > 1;
    if (hasFailed) {
      calls.clear();
      return Map.of();
    }
    return hashes;
  }

  /// A voter that is away may install a snapshot. A running round outlives a missed call.
  void keepOnly(List<String> processes) {
    if (calls.values().stream().allMatch(CompletableFuture::isDone)) {
      calls.keySet().retainAll(processes);
    }
  }

  private void begin(Map<String, Voter> voters) {
    Set<Long> seen = ConcurrentHashMap.newKeySet();
    compactions = seen;
    calls.clear();
    for (Voter voter : voters.values()) {
      calls.put(
          voter.process(),
          CompletableFuture.supplyAsync(
                  () -> voter.hash().apply(seen::add), Thread::startVirtualThread)
              .exceptionally(_ -> ""));
    }
    CompletableFuture.allOf(calls.values().toArray(CompletableFuture[]::new))
        .completeOnTimeout(null, FIRST_WAIT_MILLIS, TimeUnit.MILLISECONDS)
        .join();
  }
}
