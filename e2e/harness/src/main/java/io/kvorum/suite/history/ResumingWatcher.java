package io.kvorum.suite.history;

import io.kvorum.node.proto.etcd.WatchResponse;
import io.kvorum.testkit.Pacing;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// A client that watches keys from revision 1 and occasionally requests progress. It resumes at
/// another member when its stream ends or goes silent.
final class ResumingWatcher {

  private static final long SILENCE_MILLIS = 3_000;
  private static final long POLL_MILLIS = 100;
  private static final int RESPONSES_PER_PROGRESS_REQUEST = 8;
  private static final Duration PAUSE_AFTER_FAILURE = Duration.ofMillis(50);

  private final String name;
  private final Span span;
  private final Function<RandomGenerator, @Nullable StoreClient> members;
  private final RandomGenerator random;
  private final List<WatchHistory.Delivery> deliveries = new ArrayList<>();
  private final Thread thread;
  private volatile long seen;
  private volatile boolean stopping;
  private volatile @Nullable String rejection;

  private ResumingWatcher(
      int number, Span span, Function<RandomGenerator, @Nullable StoreClient> members) {
    name = "watcher " + number;
    this.span = span;
    this.members = members;
    random = new SplittableRandom(number);
    thread = Thread.ofVirtual().unstarted(this::run);
  }

  /// @param members makes a client of one of the members of the moment, if there is one
  static ResumingWatcher start(
      int number, Span span, Function<RandomGenerator, @Nullable StoreClient> members) {
    var watcher = new ResumingWatcher(number, span, members);
    watcher.thread.start();
    return watcher;
  }

  /// Up to which revision it has seen everything.
  long seen() {
    return seen;
  }

  /// Why a member would not let it watch; null if none did that.
  @Nullable String rejection() {
    return rejection;
  }

  /// Ends it; what it was sent.
  WatchHistory stop() throws InterruptedException {
    stopping = true;
    thread.join();
    return new WatchHistory(name, span, 1, List.copyOf(deliveries));
  }

  private void run() {
    while (!stopping) {
      try (StoreClient client = members.apply(random)) {
        if (client != null) {
          follow(client);
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return;
      }
      Pacing.pause(PAUSE_AFTER_FAILURE);
    }
  }

  private void follow(StoreClient client) throws InterruptedException {
    long heard = System.nanoTime();
    long visit = random.nextLong(2_000, 10_000) * 1_000_000;
    long began = heard;
    try (var stream = new BlockingWatch(client, span, seen + 1)) {
      while (!stopping && System.nanoTime() - began < visit) {
        switch (stream.poll(POLL_MILLIS)) {
          case BlockingWatch.Next.Response(WatchResponse response, long received) -> {
            heard = received;
            take(response, received);
            // Progress can only overtake events while some are due: in a catch-up, or under load.
            if (response.getCreated() || random.nextInt(RESPONSES_PER_PROGRESS_REQUEST) == 0) {
              stream.askProgress();
            }
          }
          case BlockingWatch.Next.End _ -> {
            return;
          }
          case null -> {
            if (System.nanoTime() - heard > SILENCE_MILLIS * 1_000_000) {
              return;
            }
            stream.askProgress();
          }
        }
      }
    }
  }

  private void take(WatchResponse response, long received) {
    if (response.getCanceled()) {
      rejection = response.toString();
      return;
    }
    if (response.getCreated()) {
      return;
    }
    var delivery =
        new WatchHistory.Delivery(
            received,
            response.getHeader().getRevision(),
            BlockingWatch.changes(response),
            BlockingWatch.previous(response));
    deliveries.add(delivery);
    seen =
        Math.max(
            seen,
            delivery.changes().isEmpty()
                ? delivery.revision()
                : delivery.changes().getLast().revision());
  }
}
