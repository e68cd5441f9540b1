package io.kvorum.node.core.kv.auth;

import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.KeyRange;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// An immutable set of keys.
///
/// Invariant: its ranges are sorted, and no two of them overlap or touch.
final class KeyRanges {
  private final List<KeyRange> ranges;

  KeyRanges(List<KeyRange> parts) {
    var union = new ArrayList<KeyRange>();
    for (KeyRange range : parts.stream().sorted(Comparator.comparing(KeyRange::start)).toList()) {
      if (union.isEmpty() || !touches(union.getLast(), range)) {
        union.add(range);
      } else if (!union.getLast().reaches(range)) {
        union.add(new KeyRange(union.removeLast().start(), range.end()));
      }
    }
    ranges = List.copyOf(union);
  }

  /// `first` must not start after `second`.
  private static boolean touches(KeyRange first, KeyRange second) {
    Bytes end = first.end();
    return end == null || end.compareTo(second.start()) >= 0;
  }

  List<KeyRange> ranges() {
    return ranges;
  }

  /// The range that has the key, if there is one.
  @Nullable KeyRange around(Bytes key) {
    int next = indexAfter(key);
    return next > 0 && ranges.get(next - 1).wants(key) ? ranges.get(next - 1) : null;
  }

  /// The first range that has the key or a later one, if there is one.
  @Nullable KeyRange from(Bytes key) {
    int next = indexAfter(key);
    if (next > 0 && ranges.get(next - 1).wants(key)) {
      return ranges.get(next - 1);
    }
    return next < ranges.size() ? ranges.get(next) : null;
  }

  /// The index of the first range that starts after the key.
  private int indexAfter(Bytes key) {
    int low = 0;
    int high = ranges.size();
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (ranges.get(middle).start().compareTo(key) <= 0) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }
}
