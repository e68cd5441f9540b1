package io.kvorum.node.etcdformat;

import java.nio.ByteBuffer;

/// The bucket of a backup that holds the history, one row for each change.
public final class KeyBucket {

  public static final String NAME = EtcdBuckets.KEY;

  private KeyBucket() {}

  /// The revision of the change with this row key.
  public static long revision(byte[] rowKey) {
    return EtcdRows.main(rowKey);
  }

  public static boolean isDeletion(byte[] rowKey) {
    return EtcdRows.isDeletion(rowKey);
  }

  /// The key that a row puts or deletes.
  public static byte[] changedKey(byte[] rowKey, byte[] value) {
    return EtcdRows.change(rowKey, value).current().key().array();
  }

  /// The position of a change in its revision, from 0.
  public static long position(byte[] rowKey) {
    return ByteBuffer.wrap(rowKey).getLong(Long.BYTES + 1);
  }
}
