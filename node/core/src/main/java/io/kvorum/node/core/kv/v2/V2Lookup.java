package io.kvorum.node.core.kv.v2;

import io.kvorum.node.core.kv.model.V2Rejection;
import java.util.stream.IntStream;

/// Finds a node from the root down, so that an error can name the first missing directory.
final class V2Lookup {

  private V2Lookup() {}

  /// The result of a lookup.
  sealed interface Found {

    record Node(V2Entry entry) implements Found {}

    /// There is no such node.
    ///
    /// @param where the first path that is missing, or a file where a directory was needed
    record Nothing(V2Rejection reason, String where) implements Found {}
  }

  static Found find(V2Rows.V2Reader rows, String path) {
    V2Entry whole = V2Rows.find(rows, path);
    return whole == null ? missing(rows, path) : new Found.Node(whole);
  }

  /// Finds the first missing part by binary search, because a path may have thousands of parts.
  private static Found missing(V2Rows.V2Reader rows, String path) {
    int[] ends =
        IntStream.rangeClosed(1, path.length())
            .filter(at -> at == path.length() || path.charAt(at) == '/')
            .toArray();
    V2Entry deepest = V2Entry.ROOT;
    int exist = 0;
    int missing = ends.length - 1;
    while (exist < missing) {
      int middle = (exist + missing) / 2;
      V2Entry entry = V2Rows.find(rows, path.substring(0, ends[middle]));
      if (entry == null) {
        missing = middle;
      } else {
        deepest = entry;
        exist = middle + 1;
      }
    }
    return deepest.directory()
        ? new Found.Nothing(V2Rejection.KEY_NOT_FOUND, path.substring(0, ends[missing]))
        : new Found.Nothing(V2Rejection.NOT_A_DIRECTORY, path.substring(0, ends[missing - 1]));
  }
}
