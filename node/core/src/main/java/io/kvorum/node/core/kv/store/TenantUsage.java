package io.kvorum.node.core.kv.store;

import io.kvorum.node.core.kv.codec.ByteReader;
import io.kvorum.node.core.kv.codec.ByteWriter;
import io.kvorum.node.core.kv.model.Bytes;

/// What a tenant has: its keys, their cost as in [Rows#cost], and its leases.
public record TenantUsage(long keys, long bytes, long leases) {
  public static final TenantUsage NONE = new TenantUsage(0, 0, 0);

  public TenantUsage plus(long moreKeys, long moreBytes, long moreLeases) {
    return new TenantUsage(keys + moreKeys, bytes + moreBytes, leases + moreLeases);
  }

  public static TenantUsage read(KvStore.Reader reader, Bytes prefix) {
    byte[] row = reader.get(KvStore.Space.META, row(prefix));
    if (row == null) {
      return NONE;
    }
    var fields = new ByteReader(row);
    return new TenantUsage(fields.varint(), fields.varint(), fields.varint());
  }

  public void write(KvStore.Batch batch, Bytes prefix) {
    if (equals(NONE)) {
      batch.delete(KvStore.Space.META, row(prefix));
    } else {
      batch.put(
          KvStore.Space.META,
          row(prefix),
          new ByteWriter(3 * Long.BYTES).varint(keys).varint(bytes).varint(leases).toArray());
    }
  }

  private static byte[] row(Bytes prefix) {
    return Rows.meta('q', prefix.array());
  }
}
