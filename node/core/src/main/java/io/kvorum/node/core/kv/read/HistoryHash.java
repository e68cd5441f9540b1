package io.kvorum.node.core.kv.read;

import io.kvorum.node.core.kv.codec.ByteWriter;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.KeyRange;
import io.kvorum.node.core.kv.model.KeyValue;
import io.kvorum.node.core.kv.store.StoredVersion;
import java.nio.charset.StandardCharsets;
import java.util.zip.CRC32C;

/// The checksum of all retained versions in revision order. It covers the same bytes as etcd's
/// HashKV: revision keys and serialized `mvccpb.KeyValue`s.
///
/// At or below the compact revision it includes only versions that are still visible at the hashed
/// revision, and no tombstones. Members therefore agree however far their compaction has come. If
/// none is visible, it includes those that compaction keeps, as etcd does.
///
/// @param visibleAt the revision at which an old version must be visible
record HistoryHash(ReadView view, long upTo, long visibleAt) {

  private static final byte[] BUCKET = "key".getBytes(StandardCharsets.US_ASCII);

  static int of(ReadView view, long upTo) {
    boolean isPast = upTo < view.revision();
    boolean empty = isPast ? isEmpty(view.past(upTo)) : view.keys() == 0;
    return new HistoryHash(view, upTo, empty ? view.compactRevision() : upTo).compute();
  }

  private static boolean isEmpty(Keyspace keys) {
    try (KeyWalk walk = keys.walk(KeyRange.ALL)) {
      return !walk.next();
    }
  }

  private int compute() {
    var hash = new CRC32C();
    hash.update(BUCKET);
    try (HistoryWalk walk = view.history()) {
      while (walk.nextIntact() && walk.main() <= upTo) {
        add(hash, walk.change(), walk.isLive());
      }
    }
    return (int) hash.getValue();
  }

  private void add(CRC32C hash, HistoryWalk.Change change, boolean isLive) {
    Bytes key = change.current().key();
    boolean compacted = change.main() <= view.compactRevision();
    if (change.isDeletion()) {
      if (!compacted) {
        hash.update(revisionKey(change).u8('t').toArray());
        hash.update(new ByteWriter(key.length()).u8(0x0A).bytes(key).toArray());
      }
    } else if (!compacted || isLive || isVisible(change)) {
      hash.update(revisionKey(change).toArray());
      hash.update(serialized(change.current()));
    }
  }

  private boolean isVisible(HistoryWalk.Change change) {
    StoredVersion newest = view.past(visibleAt).get(change.current().key());
    return newest != null && newest.isAt(change.main(), change.sub());
  }

  private static ByteWriter revisionKey(HistoryWalk.Change change) {
    return new ByteWriter(18).i64(change.main()).u8('_').i64(change.sub());
  }

  /// A `mvccpb.KeyValue`: fields in order, zero ones left out.
  private static byte[] serialized(KeyValue kv) {
    var writer = new ByteWriter(32 + kv.key().length() + kv.value().length());
    writer.u8(0x0A).bytes(kv.key());
    field(writer, 0x10, kv.createRevision());
    field(writer, 0x18, kv.modRevision());
    field(writer, 0x20, kv.version());
    if (!kv.value().isEmpty()) {
      writer.u8(0x2A).bytes(kv.value());
    }
    field(writer, 0x30, kv.lease());
    return writer.toArray();
  }

  private static void field(ByteWriter writer, int tag, long value) {
    if (value != 0) {
      writer.u8(tag).varint(value);
    }
  }
}
