package io.kvorum.node.core.kv.read;

import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.KeyRange;
import io.kvorum.node.core.kv.store.ChangePosition;
import io.kvorum.node.core.kv.store.KvStore;
import io.kvorum.node.core.kv.store.KvStore.Space;
import io.kvorum.node.core.kv.store.Rows;
import io.kvorum.node.core.kv.store.StoredVersion;
import io.kvorum.node.core.kv.store.Trail;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// The keys that existed at an earlier revision. The version of a key is its current one, or in the
/// first [Trail] that was closed after that revision, or else in the trail of the current one.
///
/// @param revision the revision that is read, not below the compact revision
/// @param current the revision that `present` shows
public record PastKeys(PresentKeys present, long revision, long current) implements Keyspace {
  /// Bounds the memory of [#closedSince].
  private static final int MAX_KEPT_STEPS = 2_000;

  @Override
  public @Nullable StoredVersion get(Bytes key) {
    StoredVersion live = present.head(key);
    return version(live, position(key, live));
  }

  /// Whether a version is the one that its key has at the revision.
  boolean shows(HistoryWalk change, @Nullable StoredVersion live) {
    return new ChangePosition(change.main(), change.sub()).equals(position(change.key(), live));
  }

  private @Nullable ChangePosition position(Bytes key, @Nullable StoredVersion live) {
    ChangePosition found = inLive(live);
    if (found != null) {
      return found;
    }
    try (KvStore.Cursor trails =
        present
            .reader()
            .cursor(
                Space.VERSIONS,
                Rows.versionKey(key, revision + 1, 0),
                Rows.versionsOf(key.next()))) {
      return trails.next() ? inTrail(trails) : null;
    }
  }

  private @Nullable ChangePosition inLive(@Nullable StoredVersion live) {
    return live == null
        ? null
        : live.mod() <= revision
            ? new ChangePosition(live.mod(), live.sub())
            : Trail.find(live.trail().array(), live.mod(), revision);
  }

  private @Nullable ChangePosition inTrail(KvStore.Cursor trails) {
    return Trail.find(trails.value(), Rows.versionMain(trails.key()), revision);
  }

  private @Nullable StoredVersion version(
      @Nullable StoredVersion live, @Nullable ChangePosition at) {
    return at == null
        ? null
        : live != null && live.mod() <= revision
            ? HistoryRow.withValue(present.reader(), live)
            : HistoryRow.fetch(present.reader(), at.main(), at.sub());
  }

  @Override
  public KeyWalk walk(KeyRange range) {
    return new PastWalk(range);
  }

  /// Undoes the creations and deletions since the revision, or walks the range if that is less
  /// work.
  @Override
  public long count(KeyRange range) {
    long count = present.count(range);
    long steps = count;
    if (current - revision > steps) {
      return KeyWalk.count(this, range);
    }
    try (HistoryWalk change = changesSince()) {
      while (steps >= 0 && change.next() && change.main() <= current) {
        steps -= change.steps();
        if ((change.isDeletion() || change.replaced() == null) && range.wants(change.key())) {
          count += change.isDeletion() ? 1 : -1;
        }
      }
    }
    return steps >= 0 ? count : KeyWalk.count(this, range);
  }

  private HistoryWalk changesSince() {
    return new HistoryWalk(
        present.reader().cursor(Space.HISTORY, Rows.historyKey(revision + 1, 0), null), _ -> true);
  }

  /// The keys in the range with a trail that was closed after the revision; null if that takes more
  /// steps, or too much memory.
  private @Nullable NavigableSet<Bytes> closedSince(KeyRange range, long maxSteps) {
    var keys = new TreeSet<Bytes>();
    long steps = 0;
    long keptSteps = 0;
    try (HistoryWalk change = changesSince()) {
      while (change.next()) {
        steps += change.steps();
        if (change.movesTrail() && range.wants(change.key()) && keys.add(change.key())) {
          keptSteps += change.steps();
        }
        if (steps > maxSteps || keptSteps > MAX_KEPT_STEPS) {
          return null;
        }
      }
    }
    return keys;
  }

  /// Merges the live keys with those that have closed trails; both come in key order.
  ///
  /// A queue leaves the trails of many keys that were gone before the revision. A walk that has
  /// passed more of those than there are revisions since asks the history which trails matter.
  private final class PastWalk implements KeyWalk {
    /// Rows to step over one by one before it pays to seek.
    private static final int STEPS_BEFORE_SEEK = 4;

    private static final int MIN_MISSES = 16;

    private final KeyRange range;
    private final KeyWalk live;
    private final KvStore.Cursor trails;
    private boolean begun;

    /// How many of the passed keys did not exist at the revision.
    private long misses;

    /// The keys whose trails matter, once they are known.
    private @Nullable NavigableSet<Bytes> wanted;

    /// The current key of each cursor; null once it is exhausted.
    private @Nullable Bytes liveKey;

    private @Nullable Bytes trailKey;
    private long trailMain;
    private Bytes key = Bytes.EMPTY;
    private @Nullable StoredVersion newest;
    private @Nullable ChangePosition found;

    PastWalk(KeyRange range) {
      this.range = range;
      live = present.walk(range);
      Bytes end = range.end();
      trails =
          present
              .reader()
              .cursor(
                  Space.VERSIONS,
                  Rows.versionsOf(range.start()),
                  end == null ? null : Rows.versionsOf(end));
    }

    @Override
    public boolean next() {
      if (!begun) {
        begun = true;
        liveKey = live.next() ? live.key() : null;
        readTrail(trails.next());
      }
      found = null;
      while (found == null && (liveKey != null || trailKey != null)) {
        key =
            Objects.requireNonNull(
                liveKey == null || (trailKey != null && trailKey.compareTo(liveKey) < 0)
                    ? trailKey
                    : liveKey);
        newest = null;
        if (Objects.equals(key, liveKey)) {
          newest = live.head();
          found = inLive(newest);
          liveKey = live.next() ? live.key() : null;
        }
        if (found == null && skipTrailsUpTo(revision)) {
          found = inTrail(trails);
        }
        if (found == null && ++misses == MIN_MISSES + current - revision) {
          wanted = closedSince(range, misses + MAX_KEPT_STEPS);
        }
        if (wanted == null) {
          var _ = skipTrailsUpTo(Long.MAX_VALUE - 1);
        } else if (trailKey != null) {
          Bytes next = wanted.higher(key);
          if (!trailKey.equals(next)) {
            readTrail(next != null && trails.seek(Rows.versionKey(next, revision + 1, 0)));
          }
        }
      }
      return found != null;
    }

    private void readTrail(boolean isOnRow) {
      trailKey = null;
      if (isOnRow) {
        byte[] row = trails.key();
        trailKey = Rows.userKey(row);
        trailMain = Rows.versionMain(row);
      }
    }

    /// Returns whether the key has a later trail.
    private boolean skipTrailsUpTo(long main) {
      for (int steps = 0; Objects.equals(key, trailKey) && trailMain <= main; steps++) {
        boolean more =
            steps < STEPS_BEFORE_SEEK
                ? trails.next()
                : trails.seek(Rows.versionKey(key, main + 1, 0));
        readTrail(more);
      }
      return Objects.equals(key, trailKey);
    }

    @Override
    public Bytes key() {
      return key;
    }

    @Override
    public StoredVersion stored() {
      return Objects.requireNonNull(version(newest, found));
    }

    @Override
    public StoredVersion head() {
      return newest != null && newest.mod() <= revision ? newest : stored();
    }

    @Override
    public void close() {
      live.close();
      trails.close();
    }
  }
}
