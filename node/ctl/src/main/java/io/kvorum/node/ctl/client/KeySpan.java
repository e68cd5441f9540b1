package io.kvorum.node.ctl.client;

import com.google.protobuf.ByteString;
import io.kvorum.node.proto.etcd.RangeRequest;
import io.kvorum.node.proto.etcd.WatchCreateRequest;

/// The keys a command is about: from `start` up to `end`, which is not among them; an `end` of one
/// zero byte leaves it open.
public record KeySpan(ByteString start, ByteString end) {

  private static final ByteString ZERO = ByteString.copyFrom(new byte[] {0});

  public static final KeySpan EVERYTHING = new KeySpan(ZERO, ZERO);

  /// All keys that start so; an empty prefix is all there are.
  public static KeySpan prefix(ByteString prefix) {
    return prefix.isEmpty() ? EVERYTHING : new KeySpan(prefix, endOfPrefix(prefix));
  }

  /// The first key behind all that start so; open when there is none.
  public static ByteString endOfPrefix(ByteString prefix) {
    for (int i = prefix.size() - 1; i >= 0; i--) {
      if (prefix.byteAt(i) != (byte) 0xFF) {
        byte[] end = prefix.substring(0, i + 1).toByteArray();
        end[i]++;
        return ByteString.copyFrom(end);
      }
    }
    return ZERO;
  }

  /// From one key to another, both among them.
  public static KeySpan between(ByteString first, ByteString last) {
    return new KeySpan(first, after(last));
  }

  public boolean isEverything() {
    return equals(EVERYTHING);
  }

  /// The same without what stands before the key behind this one.
  public KeySpan behind(ByteString key) {
    return new KeySpan(after(key), end);
  }

  /// The key next to this one.
  private static ByteString after(ByteString key) {
    return key.concat(ZERO);
  }

  public RangeRequest.Builder range() {
    return RangeRequest.newBuilder().setKey(start).setRangeEnd(end);
  }

  public WatchCreateRequest.Builder watch() {
    return WatchCreateRequest.newBuilder().setKey(start).setRangeEnd(end);
  }
}
