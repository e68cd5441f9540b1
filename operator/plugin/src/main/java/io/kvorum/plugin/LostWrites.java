package io.kvorum.plugin;

import io.kvorum.console.Rejection;
import io.kvorum.console.RevisionTimes;
import io.kvorum.node.client.ErrorType;
import io.kvorum.node.client.cluster.Client;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.client.keys.KeyDifference;
import io.kvorum.node.client.keys.KeyMergeJoin;
import io.kvorum.node.client.keys.KeyPager;
import io.kvorum.node.client.keys.KeySpan;
import io.kvorum.node.client.keys.RemoteStore;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// What the running store has written since a [RestorePoint].
sealed interface LostWrites {
  int MAX_EXAMPLES = 10;

  /// Somebody waits in an incident, and a comparison reads the names of all keys twice.
  Duration COMPARISON_LIMIT = Duration.ofSeconds(10);

  /// The store cannot tell.
  ///
  /// @param why completes the sentence "They cannot be counted, because"
  record Unknown(String why) implements LostWrites {}

  /// The point's revision is higher than that of the store.
  record Unreached(long present) implements LostWrites {}

  /// The revisions after `kept` up to `present`.
  ///
  /// @param time when the store had revision `kept`, if that is known
  /// @param keys how many keys were added, changed and deleted
  /// @param whyIncomplete why not all keys were compared
  record Counted(
      long kept,
      @Nullable Instant time,
      long present,
      Map<KeyDifference.Kind, Long> keys,
      List<KeyDifference> examples,
      Optional<String> whyIncomplete)
      implements LostWrites {}

  /// Asks the store. It reads no value.
  static LostWrites since(RestorePoint point, Client client) throws ClientFailure, IOException {
    var store = new RemoteStore(client, KeySpan.EVERYTHING);
    var clock = new RevisionTimes(client);
    Long kept = point.revision();
    Instant time = point.time();
    if (kept == null) {
      Optional<Long> found = time == null ? Optional.empty() : revisionAt(clock, time);
      if (found.isEmpty()) {
        return new Unknown("the store does not know which revision it had then");
      }
      kept = found.get();
    }
    long present = store.revision();
    if (kept > present) {
      return new Unreached(present);
    }
    return compare(store, kept, time == null ? timeOf(clock, kept).orElse(null) : time, present);
  }

  /// Empty if the history has been compacted that far, and for upstream etcd, which has no clock.
  private static Optional<Long> revisionAt(RevisionTimes clock, Instant time)
      throws ClientFailure, IOException {
    try {
      long revision = clock.revisionAt(time.toEpochMilli());
      return timeOf(clock, revision).filter(written -> !written.isAfter(time)).map(_ -> revision);
    } catch (Rejection _) {
      return Optional.empty();
    }
  }

  private static Optional<Instant> timeOf(RevisionTimes clock, long revision)
      throws ClientFailure, IOException {
    try {
      // Of a compacted revision, the store would tell the time of a later one.
      return revision < clock.oldest()
          ? Optional.empty()
          : clock.of(List.of(revision)).stream()
              .filter(millis -> millis > 0)
              .map(Instant::ofEpochMilli)
              .findFirst();
    } catch (Rejection _) {
      return Optional.empty();
    }
  }

  private static Counted compare(RemoteStore store, long kept, @Nullable Instant time, long present)
      throws ClientFailure, IOException {
    var keys = new EnumMap<KeyDifference.Kind, Long>(KeyDifference.Kind.class);
    var examples = new ArrayList<KeyDifference>();
    var join =
        new KeyMergeJoin(new KeyPager(store, kept, true), new KeyPager(store, present, true));
    long end = System.nanoTime() + COMPARISON_LIMIT.toNanos();
    Optional<String> whyIncomplete = Optional.empty();
    try {
      for (KeyMergeJoin.Pair pair = join.next(); pair != null; pair = join.next()) {
        KeyDifference key = KeyDifference.of(pair);
        if (key.after() == null || key.after().getModRevision() > kept) {
          keys.merge(key.kind(), 1L, Long::sum);
          if (examples.size() < MAX_EXAMPLES) {
            examples.add(key);
          }
        }
        if (System.nanoTime() - end > 0) {
          whyIncomplete = Optional.of("the store has too many");
          break;
        }
      }
    } catch (ClientFailure e) {
      if (e.type() != ErrorType.COMPACTED) {
        throw e;
      }
      whyIncomplete = Optional.of("the store has compacted revision " + kept);
    }
    return new Counted(kept, time, present, keys, examples, whyIncomplete);
  }
}
