package io.kvorum.node.core.kv.apply;

import io.kvorum.node.core.kv.model.Bytes;
import java.util.BitSet;
import java.util.zip.CRC32C;

/// A Bloom filter of the keys that an import has met. It saves the read before a key's first write.
final class SeenKeys {
  /// 8 MiB. With two million keys, about one new key in 300 is taken for a known one.
  private static final int BITS = 1 << 26;

  private final BitSet bits = new BitSet(BITS);
  private final CRC32C checksum = new CRC32C();

  /// Adds a key, and returns true if it is certainly new.
  boolean add(Bytes key) {
    checksum.reset();
    checksum.update(key.array());
    int first = (int) (checksum.getValue() & (BITS - 1));
    int second = key.hashCode() & (BITS - 1);
    boolean isNew = !bits.get(first) || !bits.get(second);
    bits.set(first);
    bits.set(second);
    return isNew;
  }
}
