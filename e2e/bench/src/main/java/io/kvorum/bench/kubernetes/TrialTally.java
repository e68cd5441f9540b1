package io.kvorum.bench.kubernetes;

import io.kvorum.bench.load.FutureCall;
import io.kvorum.bench.load.LatencyHistogram;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/// Counts what becomes of a trial's requests. It is confined to the event loop.
final class TrialTally {

  /// Error texts can hold ids, so their number is limited.
  private static final int MAX_TEXTS = 10;

  private static final long PERIOD_NANOS = 10_000_000_000L;

  private final LatencyHistogram latencies = new LatencyHistogram();
  private final Map<Phase, LatencyHistogram> phases = new EnumMap<>(Phase.class);
  private final SortedMap<Long, LatencyHistogram> periods = new TreeMap<>();
  private final SortedMap<String, Long> writeErrors = new TreeMap<>();
  private final SortedMap<String, Long> failures = new TreeMap<>();
  private final SortedMap<String, Long> faults = new TreeMap<>();
  private long timelyWrites;
  private int openWrites;
  private int openOthers;

  /// What else goes on when a write is due.
  enum Phase {
    USUAL,
    COMPACTING,
    RESTARTING
  }

  void writeSent() {
    openWrites++;
  }

  void writeAnswered(long dueNanos, long nanos, Phase phase) {
    during(phase).record(nanos);
    periods.computeIfAbsent(dueNanos / PERIOD_NANOS, _ -> new LatencyHistogram()).record(nanos);
    openWrites--;
    latencies.record(nanos);
    if (nanos < KubernetesModel.LIMIT_NANOS) {
      timelyWrites++;
    }
  }

  private LatencyHistogram during(Phase phase) {
    return phases.computeIfAbsent(phase, _ -> new LatencyHistogram());
  }

  void writeFailed(String error) {
    openWrites--;
    count(writeErrors, error);
  }

  /// Follows a request that is no write of an object. It may take long, but must succeed.
  void follow(String what, CompletableFuture<?> request) {
    openOthers++;
    var _ =
        request.whenComplete((_, failure) -> {
          openOthers--;
          if (failure != null) {
            failure(what + " failed: " + FutureCall.describe(failure));
          }
        });
  }

  /// Notes something that the store may do when it is overloaded.
  void failure(String what) {
    count(failures, what);
  }

  /// Notes something that the store must never do.
  void fault(String what) {
    count(faults, what);
  }

  private static void count(SortedMap<String, Long> counts, String text) {
    boolean fits = counts.size() < MAX_TEXTS || counts.containsKey(text);
    counts.merge(fits ? text : "other errors", 1L, Long::sum);
  }

  int openRequests() {
    return openWrites + openOthers;
  }

  TrialResult.Writes writes(long due) {
    return new TrialResult.Writes(
        due,
        latencies.total(),
        due - timelyWrites,
        latencies.percentileMillis(0.5),
        latencies.percentileMillis(0.99),
        during(Phase.COMPACTING).percentileMillis(0.99),
        during(Phase.RESTARTING).percentileMillis(0.99),
        during(Phase.USUAL).percentileMillis(0.99),
        periods.values().stream().map(each -> each.percentileMillis(0.99)).toList(),
        texts(writeErrors));
  }

  List<String> failures() {
    var all = new TreeMap<>(failures);
    if (openOthers > 0) {
      all.put("a read, compaction, expiry or restart did not end", (long) openOthers);
    }
    return texts(all);
  }

  List<String> faults() {
    return texts(faults);
  }

  private static List<String> texts(SortedMap<String, Long> counts) {
    return counts.entrySet().stream().map(each -> each.getValue() + " × " + each.getKey()).toList();
  }
}
