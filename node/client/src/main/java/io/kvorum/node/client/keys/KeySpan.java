package io.kvorum.node.client.keys;

import com.google.protobuf.ByteString;
import io.kvorum.node.proto.etcd.DeleteRangeRequest;
import io.kvorum.node.proto.etcd.RangeRequest;
import io.kvorum.node.proto.etcd.WatchCreateRequest;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// The key range `[start, end)` in etcd's notation. An empty `end` selects the single key `start`,
/// and a zero byte means no upper bound.
public record KeySpan(ByteString start, ByteString end) {

  /// As a key, the lowest one; as the end of a range, no upper bound.
  public static final ByteString ZERO = ByteString.copyFrom(new byte[] {0});

  public static final KeySpan EVERYTHING = new KeySpan(ZERO, ZERO);

  public static KeySpan prefix(ByteString prefix) {
    return prefix.isEmpty() ? EVERYTHING : new KeySpan(prefix, endOfPrefix(prefix));
  }

  /// The range that a command's `KEY [END]` arguments and `--prefix` or `--from-key` select.
  public static KeySpan of(List<ByteString> arguments, boolean prefix, boolean fromKey) {
    ByteString key = arguments.getFirst();
    if (prefix) {
      return prefix(key);
    }
    if (fromKey) {
      return new KeySpan(key.isEmpty() ? ZERO : key, ZERO);
    }
    return new KeySpan(key, arguments.size() > 1 ? arguments.get(1) : ByteString.EMPTY);
  }

  /// The range end for a prefix: the prefix with its last byte incremented.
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

  /// The range from `first` to `last`, inclusive.
  public static KeySpan between(ByteString first, ByteString last) {
    return new KeySpan(first, after(last));
  }

  /// The keys that are in both ranges, if there can be any.
  public Optional<KeySpan> intersect(KeySpan other) {
    Comparator<ByteString> order = ByteString.unsignedLexicographicalComparator();
    ByteString from = Collections.max(List.of(start, other.start), order);
    ByteString to =
        Stream.of(this, other)
            .map(span -> span.end.isEmpty() ? after(span.start) : span.end)
            .filter(each -> !each.equals(ZERO))
            .min(order)
            .orElse(ZERO);
    return to.equals(ZERO) || order.compare(from, to) < 0
        ? Optional.of(new KeySpan(from, to))
        : Optional.empty();
  }

  /// The part of this range after a key.
  public KeySpan startingAfter(ByteString key) {
    return new KeySpan(after(key), end);
  }

  /// The smallest key greater than this one.
  private static ByteString after(ByteString key) {
    return key.concat(ZERO);
  }

  public RangeRequest.Builder range() {
    return RangeRequest.newBuilder().setKey(start).setRangeEnd(end);
  }

  public DeleteRangeRequest.Builder delete() {
    return DeleteRangeRequest.newBuilder().setKey(start).setRangeEnd(end);
  }

  public WatchCreateRequest.Builder watch() {
    return WatchCreateRequest.newBuilder().setKey(start).setRangeEnd(end);
  }
}
