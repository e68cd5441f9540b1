package io.kvorum.node.server.api;

import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.KeyValue;
import io.kvorum.node.core.kv.read.KeyValueFormat;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/// The field `kvs` of a range response in protobuf's wire format, written while the rows are read.
///
/// A page of 10,000 keys is a few dozen arrays. As messages it would be 80,000 objects, which the
/// garbage collector would have to copy.
final class EncodedKeyValues {

  /// A chunk fits in the processor's cache while it is filled.
  private static final int CHUNK_BYTES = 64 << 10;

  /// The filled chunks, without unused space.
  private final List<byte[]> chunks = new ArrayList<>();

  private byte[] open = Bytes.EMPTY.array();
  private int used;
  private int size;
  private Bytes lastKey = Bytes.EMPTY;

  void add(KeyValue kv) {
    int length = KeyValueFormat.size(kv);
    int needed = KeyValueFormat.bytesSize(length);
    if (needed > open.length - used) {
      makeRoom(needed);
    }
    KeyValueFormat.write(
        kv, open, KeyValueFormat.writeField(KeyValueFormat.KVS_TAG, length, open, used));
    used += needed;
    size += needed;
    lastKey = kv.key();
  }

  private void makeRoom(int needed) {
    if (used > 0 && used + needed > CHUNK_BYTES) {
      closeChunk();
    }
    if (needed > open.length - used) {
      open = Arrays.copyOf(open, Math.max(used + needed, Math.min(2 * open.length, CHUNK_BYTES)));
    }
  }

  private void closeChunk() {
    if (used == open.length) {
      chunks.add(open);
      open = Bytes.EMPTY.array();
    } else {
      chunks.add(Arrays.copyOf(open, used));
    }
    used = 0;
  }

  int size() {
    return size;
  }

  /// The key that was added last, or the empty key.
  Bytes lastKey() {
    return lastKey;
  }

  void writeTo(OutputStream out) throws IOException {
    for (byte[] chunk : chunks) {
      out.write(chunk);
    }
    out.write(open, 0, used);
  }

  /// The bytes, in chunks of whole key-values.
  Stream<ByteBuffer> chunks() {
    return Stream.concat(
        chunks.stream().map(ByteBuffer::wrap), Stream.of(ByteBuffer.wrap(open, 0, used)));
  }
}
