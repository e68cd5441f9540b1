package io.kvorum.node.core.kv.model;

import java.util.Arrays;

/// Users who share a prefix. Nobody else but root can use their leases, and they can use no others.
///
/// @param quotaBytes their writes are rejected beyond this many bytes under the prefix; 0 for no
///   limit
public record Tenant(Bytes prefix, long quotaBytes) {
  /// All leases are in every member's memory, so one tenant must not take all that fit.
  public static final int MAX_LEASES = 20_000;

  public boolean contains(Bytes key) {
    int length = prefix.length();
    return key.length() >= length
        && Arrays.equals(prefix.array(), 0, length, key.array(), 0, length);
  }

  public KeyRange range() {
    for (int last = prefix.length() - 1; last >= 0; last--) {
      if (prefix.array()[last] != (byte) 0xff) {
        byte[] end = Arrays.copyOf(prefix.array(), last + 1);
        end[last]++;
        return new KeyRange(prefix, Bytes.wrap(end));
      }
    }
    return new KeyRange(prefix, null);
  }

  public boolean overlaps(Tenant other) {
    return contains(other.prefix) || other.contains(prefix);
  }
}
