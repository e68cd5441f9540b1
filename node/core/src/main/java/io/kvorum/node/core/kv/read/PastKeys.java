package io.kvorum.node.core.kv.read;

import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.KeyRange;
import io.kvorum.node.core.kv.store.ChangePosition;
import io.kvorum.node.core.kv.store.KvStore;
import io.kvorum.node.core.kv.store.KvStore.Space;
import io.kvorum.node.core.kv.store.Rows;
import io.kvorum.node.core.kv.store.StoredVersion;
import io.kvorum.node.core.kv.store.Trail;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// The keys that existed at an earlier revision. The version of a key is its current one, or in the
/// first [Trail] that was closed after that revision, or else in the trail of the current one.
///
/// @param revision the revision that is read, not below the compact revision
/// @param current the revision that `present` shows
public record PastKeys(PresentKeys present, long revision, long current) implements Keyspace {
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
    try (HistoryWalk change = HistoryWalk.from(present.reader(), revision + 1, 0)) {
      while (steps >= 0 && change.next() && change.main() <= current) {
        steps -= change.steps();
        if ((change.isDeletion() || change.replaced() == null) && range.wants(change.key())) {
          count += change.isDeletion() ? 1 : -1;
        }
      }
    }
    return steps >= 0 ? count : KeyWalk.count(this, range);
  }

  /// Merges the live keys with those that have closed trails; both come in key order.
  private final class PastWalk implements KeyWalk {
    /// Rows to step over one by one before it pays to seek.
    private static final int STEPS_BEFORE_SEEK = 4;

    private final KeyWalk live;
    private final KvStore.Cursor trails;
    private boolean begun;

    /// The current key of each cursor; null once it is exhausted.
    private @Nullable Bytes liveKey;

    private @Nullable Bytes trailKey;
    private Bytes key = Bytes.EMPTY;
    private @Nullable StoredVersion newest;
    private @Nullable ChangePosition found;

    PastWalk(KeyRange range) {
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
        trailKey = trails.next() ? Rows.userKey(trails.key()) : null;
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
        var _ = skipTrailsUpTo(Long.MAX_VALUE - 1);
      }
      return found != null;
    }

    /// Returns whether the key has a later trail.
    private boolean skipTrailsUpTo(long main) {
      for (int steps = 0;
          Objects.equals(key, trailKey) && Rows.versionMain(trails.key()) <= main;
          steps++) {
        boolean more =
            steps < STEPS_BEFORE_SEEK
                ? trails.next()
                : trails.seek(Rows.versionKey(key, main + 1, 0));
        trailKey = more ? Rows.userKey(trails.key()) : null;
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
