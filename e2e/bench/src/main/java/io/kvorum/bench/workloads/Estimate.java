package io.kvorum.bench.workloads;

import static io.kvorum.bench.workloads.Dimension.CLIENTS;
import static io.kvorum.bench.workloads.Dimension.CONNECTIONS;
import static io.kvorum.bench.workloads.Dimension.DELAY;
import static io.kvorum.bench.workloads.Dimension.KEY;
import static io.kvorum.bench.workloads.Dimension.KEYS;
import static io.kvorum.bench.workloads.Dimension.LEASES;
import static io.kvorum.bench.workloads.Dimension.LIMIT;
import static io.kvorum.bench.workloads.Dimension.MBITS;
import static io.kvorum.bench.workloads.Dimension.NEIGHBOUR;
import static io.kvorum.bench.workloads.Dimension.PREVIOUS;
import static io.kvorum.bench.workloads.Dimension.READS;
import static io.kvorum.bench.workloads.Dimension.ROUNDS;
import static io.kvorum.bench.workloads.Dimension.SPREAD;
import static io.kvorum.bench.workloads.Dimension.VALUE;
import static io.kvorum.bench.workloads.Dimension.WATCHERS;

/// A rough guess of how long etcd takes for a workload on two cores. It sizes the draws and their
/// deadlines. It knows nothing of Kvorum, so it cannot avoid what Kvorum does badly.
final class Estimate {

  private static final double CALL_MICROS = 80;
  private static final double SYNC_MICROS = 500;
  private static final double WRITTEN_KEY_MICROS = 25;
  private static final double WRITTEN_BYTE_MICROS = 0.012;
  private static final double READ_KEY_MICROS = 2;
  private static final double SENT_BYTE_MICROS = 0.003;
  private static final double MESSAGE_MICROS = 15;

  private final Workload workload;
  private final double keys;
  private final double keyBytes;
  private final double pairBytes;
  private double byteMicros = SENT_BYTE_MICROS;
  private double tripMicros = 100;
  private double watchedKeys;
  private double versions;

  private Estimate(Workload workload) {
    this.workload = workload;
    keys = workload.get(KEYS);
    keyBytes = workload.get(KEY) + 20;
    pairBytes = keyBytes + workload.get(VALUE) / Math.max(1, StrictMath.log(workload.get(SPREAD)));
  }

  static double seconds(Workload workload) {
    var estimate = new Estimate(workload);
    double micros = 0;
    for (Step step : workload.steps()) {
      micros += estimate.micros(step);
    }
    return micros / 1e6;
  }

  private double micros(Step step) {
    double batches = Math.ceil(keys / workload.batch());
    double leases = workload.get(LEASES);
    int rounds = workload.get(ROUNDS);
    double putBytes = pairBytes + workload.get(NEIGHBOUR);
    double pages = Math.ceil(keys / workload.get(LIMIT));
    return switch (step) {
      case PUT -> change(1, batches, putBytes);
      case OVERWRITE, UPDATE -> change(rounds, batches, putBytes);
      case DELETE -> change(1, batches, keyBytes);
      case DELETE_PREFIX -> change(1, 1, keyBytes);
      case REVOKE -> change(1, leases, keyBytes);
      case COMPACT, CLEAN -> tripMicros;
      case DEFRAGMENT -> versions * keys * putBytes * WRITTEN_BYTE_MICROS / 2;
      case GRANT -> 2 * calls(leases, SYNC_MICROS);
      case GET, GET_MISSING, GET_PAST -> read(workload.batch(), workload.batch() * pairBytes);
      case FIRST, COUNT -> read(keys / 20, pairBytes);
      case LAST, OLDEST, LIST_KEYS -> read(keys, pairBytes + keys * (keyBytes + pairBytes / 5));
      case LIST, LIST_PAST, LIST_BY_VALUE, LIST_CHANGED -> read(keys, keys * pairBytes);
      case PAGES -> pages * read(keys / pages + keys / 40, keys * pairBytes / pages);
      case TIME_TO_LIVE -> read(keys / leases, keys / leases * keyBytes);
      case RENEW -> rounds * (tripMicros + leases * (MESSAGE_MICROS + 50 * byteMicros));
      case WATCH -> watch(keys, 0);
      case WATCH_KEYS -> watch(1, 0);
      case REPLAY -> watch(keys, versions);
      case REPLAY_KEYS -> watch(1, versions);
      case LINK -> {
        byteMicros += 8.0 / workload.get(MBITS);
        tripMicros += 1000.0 * workload.get(DELAY);
        yield 2 * tripMicros * workload.get(CONNECTIONS);
      }
    };
  }

  private double change(int rounds, double requests, double bytes) {
    versions += rounds;
    double each = WRITTEN_KEY_MICROS + bytes * (WRITTEN_BYTE_MICROS + byteMicros);
    return rounds * (calls(requests, SYNC_MICROS) + keys * each + events(watchedKeys));
  }

  private double read(double visited, double bytes) {
    return calls(workload.get(READS), 0)
        + workload.get(READS) * (visited * READ_KEY_MICROS + bytes * byteMicros);
  }

  private double watch(double keysOfEach, double pastVersions) {
    double watchers = workload.get(WATCHERS);
    watchedKeys += watchers * keysOfEach;
    // etcd lets 512 watchers catch up ten times a second.
    double waiting = pastVersions > 0 ? 100_000.0 / 512 : 0;
    return watchers * (2 * MESSAGE_MICROS + waiting + keyBytes * byteMicros)
        + events(watchers * keysOfEach * pastVersions);
  }

  private double events(double count) {
    return count * (READ_KEY_MICROS + pairBytes * byteMicros) * (workload.has(PREVIOUS) ? 3 : 1);
  }

  private double calls(double count, double waitMicros) {
    return count * CALL_MICROS
        + Math.ceil(count / workload.get(CLIENTS)) * (tripMicros + waitMicros);
  }
}
