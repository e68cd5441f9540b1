package io.kvorum.node.core.kv.read;

import io.kvorum.node.core.kv.codec.ByteReader;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.KeyRange;
import io.kvorum.node.core.kv.store.KvStore;
import io.kvorum.node.core.kv.store.KvStore.Space;
import io.kvorum.node.core.kv.store.Rows;
import io.kvorum.node.core.kv.store.StoredVersion;
import org.jspecify.annotations.Nullable;

/// The keys that existed at an earlier revision: for each key, the newest version up to that
/// revision, unless it is a tombstone.
///
/// @param revision the revision that is read, not below the compact revision
/// @param current the revision that `present` shows
public record PastKeys(PresentKeys present, long revision, long current) implements Keyspace {

  @Override
  public @Nullable StoredVersion get(Bytes key) {
    StoredVersion live = present.get(key);
    if (live != null && live.mod() <= revision) {
      return live;
    }
    byte[] from = Rows.versionAt(key, revision);
    try (KvStore.Cursor versions =
        present.reader().cursor(Space.VERSIONS, from, Rows.versionsAfter(key))) {
      return versions.next() ? version(versions) : null;
    }
  }

  @Override
  public KeyWalk walk(KeyRange range) {
    return new PastWalk(present, range, revision);
  }

  /// Walks either the range or the changes since, whichever is shorter.
  @Override
  public long count(KeyRange range) {
    long now = present.count(range);
    return current - revision <= now ? now - addedSince(range) : KeyWalk.count(this, range);
  }

  /// The keys created in the range since the revision, less those deleted.
  private long addedSince(KeyRange range) {
    long added = 0;
    var row = new RowBuffer(0);
    byte[] from = Rows.historyKey(revision + 1, 0);
    byte[] to = Rows.historyKey(current + 1, 0);
    try (KvStore.Cursor history = present.reader().cursor(Space.HISTORY, from, to)) {
      while (history.next()) {
        row.cutTo(0);
        row.addValue(history);
        int change =
            switch (Rows.kind(row.array()[0])) {
              case CREATE -> 1;
              case UPDATE -> 0;
              case DELETE -> -1;
            };
        if (change != 0 && range.wants(new ByteReader(row.array(), 1).restUpTo(row.used()))) {
          added += change;
        }
      }
    }
    return added;
  }

  /// The version under the cursor; null for a tombstone.
  static @Nullable StoredVersion version(KvStore.Cursor versions) {
    byte[] row = versions.value();
    if (Rows.isTombstone(row)) {
      return null;
    }
    byte[] key = versions.key();
    return Rows.version(row, Rows.versionMain(key), Rows.versionSub(key));
  }

  /// Merges the live keys with those that have older versions; both come in key order.
  private static final class PastWalk implements KeyWalk {

    /// Rows to step over one by one before it pays to seek.
    private static final int STEPS_BEFORE_SEEK = 4;

    private final KeyWalk live;
    private final KvStore.Cursor versions;
    private final long revision;
    private boolean begun;

    /// The current key of each cursor; null once it is exhausted.
    private @Nullable Bytes liveKey;

    private @Nullable Bytes versionsKey;
    private @Nullable Bytes key;
    private @Nullable StoredVersion stored;

    PastWalk(PresentKeys present, KeyRange range, long revision) {
      this.revision = revision;
      live = present.walk(range);
      Bytes end = range.end();
      versions =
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
        versionsKey = versions.next() ? Rows.userKey(versions.key()) : null;
      }
      while (liveKey != null || versionsKey != null) {
        Bytes next = least(liveKey, versionsKey);
        StoredVersion found = null;
        if (isSame(next, liveKey)) {
          StoredVersion newest = live.stored();
          found = newest.mod() <= revision ? newest : null;
          liveKey = live.next() ? live.key() : null;
        }
        if (isSame(next, versionsKey)) {
          if (found == null) {
            found = newestUpToRevision(next);
          }
          stepPast(next);
        }
        if (found != null) {
          key = next;
          stored = found;
          return true;
        }
      }
      return false;
    }

    @Override
    public Bytes key() {
      return here(key);
    }

    @Override
    public StoredVersion stored() {
      return here(stored);
    }

    @Override
    public void close() {
      live.close();
      versions.close();
    }

    private @Nullable StoredVersion newestUpToRevision(Bytes wanted) {
      for (int steps = 0; Rows.versionMain(versions.key()) > revision; steps++) {
        boolean more =
            steps < STEPS_BEFORE_SEEK
                ? versions.next()
                : versions.seek(Rows.versionAt(wanted, revision));
        versionsKey = more ? Rows.userKey(versions.key()) : null;
        if (!isSame(wanted, versionsKey)) {
          return null;
        }
      }
      return version(versions);
    }

    private void stepPast(Bytes done) {
      for (int steps = 0; isSame(done, versionsKey); steps++) {
        boolean more =
            steps < STEPS_BEFORE_SEEK ? versions.next() : versions.seek(Rows.versionsAfter(done));
        versionsKey = more ? Rows.userKey(versions.key()) : null;
      }
    }

    private static boolean isSame(Bytes wanted, @Nullable Bytes place) {
      return place != null && place.equals(wanted);
    }

    private static Bytes least(@Nullable Bytes a, @Nullable Bytes b) {
      if (a == null || b == null) {
        return here(a == null ? b : a);
      }
      return a.compareTo(b) <= 0 ? a : b;
    }

    private static <T> T here(@Nullable T place) {
      if (place == null) {
        throw new IllegalStateException("the walk stands on no key");
      }
      return place;
    }
  }
}
