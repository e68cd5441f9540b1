package io.kvorum.node.core.kv.store;

import io.kvorum.node.core.kv.codec.ByteReader;
import io.kvorum.node.core.kv.codec.ByteWriter;
import io.kvorum.node.core.kv.model.Bytes;
import org.jspecify.annotations.Nullable;

/// The positions of the versions of a key that came before some change, newest first. Each is two
/// varints: its distance from the revision before it in the list, and its index.
///
/// A key's trail is in its LIVE row. When it gets long, or the key is deleted, it moves to
/// VERSIONS. So most writes update no index, and any old version is at most one seek away.
public final class Trail {
  private Trail() {}

  /// The trail of the change in revision `main` that replaces a version. It ends with the version
  /// that is visible at the compact revision.
  public static Bytes after(StoredVersion old, long main, long compactRevision) {
    var entries = new ByteReader(old.trail().array());
    for (long at = old.mod(); at > compactRevision && entries.remaining() > 0; entries.varint()) {
      at -= entries.varint();
    }
    var writer = new ByteWriter(entries.position() + 20).varint(main - old.mod()).varint(old.sub());
    return Bytes.wrap(writer.raw(old.trail().array(), 0, entries.position()).toArray());
  }

  /// The newest version up to a revision, in the trail of a change in revision `main`.
  public static @Nullable ChangePosition find(byte[] trail, long main, long revision) {
    var entries = new ByteReader(trail);
    for (long at = main; entries.remaining() > 0; ) {
      at -= entries.varint();
      int sub = (int) entries.varint();
      if (at <= revision) {
        return new ChangePosition(at, sub);
      }
    }
    return null;
  }
}
