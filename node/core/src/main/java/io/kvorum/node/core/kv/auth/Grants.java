package io.kvorum.node.core.kv.auth;

import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.KeyRange;
import io.kvorum.node.core.kv.model.Permission;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// The permissions of a role, or of all roles of a user: the keys it may read and the keys it may
/// write. Each is the union of some sets.
///
/// A user shares the sets of its large roles with their other users, and merges those of its small
/// roles. So its memory grows only with the number of its roles, and a check searches few sets.
final class Grants {

  static final Grants NONE = new Grants(List.of());

  /// Copying this many references takes about the memory that a user is charged for one role.
  private static final int MAX_MERGED_RANGES = 16;

  private final List<KeyRanges> readable;
  private final List<KeyRanges> writable;

  /// Those of one role.
  Grants(List<Permission> permissions) {
    this(
        List.of(keys(permissions, Permission.Type.READ)),
        List.of(keys(permissions, Permission.Type.WRITE)));
  }

  private Grants(List<KeyRanges> readable, List<KeyRanges> writable) {
    this.readable = readable;
    this.writable = writable;
  }

  private static KeyRanges keys(List<Permission> permissions, Permission.Type type) {
    // An old etcd stores a permission without a start key, and it allows nothing there.
    return new KeyRanges(
        permissions.stream()
            .filter(Permission::isValid)
            .filter(each -> each.type() == type || each.type() == Permission.Type.READ_WRITE)
            .map(Permission::range)
            .toList());
  }

  static Grants union(List<Grants> roles) {
    return roles.size() == 1
        ? roles.getFirst()
        : new Grants(union(roles, role -> role.readable), union(roles, role -> role.writable));
  }

  private static List<KeyRanges> union(List<Grants> roles, Function<Grants, List<KeyRanges>> sets) {
    var all = new ArrayList<KeyRanges>();
    var merged = new ArrayList<KeyRange>();
    for (Grants role : roles) {
      for (KeyRanges set : sets.apply(role)) {
        if (set.ranges().size() > MAX_MERGED_RANGES) {
          all.add(set);
        } else {
          merged.addAll(set.ranges());
        }
      }
    }
    all.addFirst(new KeyRanges(merged));
    return List.copyOf(all);
  }

  boolean mayRead(KeyRange range) {
    return covers(readable, range);
  }

  boolean mayWrite(KeyRange range) {
    return covers(writable, range);
  }

  /// A readable range that has the key, if there is one.
  @Nullable KeyRange readableAround(Bytes key) {
    return around(readable, key);
  }

  /// A writable range that has the key, if there is one.
  @Nullable KeyRange writableAround(Bytes key) {
    return around(writable, key);
  }

  /// An empty range is treated as its start key.
  private static boolean covers(List<KeyRanges> sets, KeyRange range) {
    KeyRange first = around(sets, range.start());
    return first != null && (first.reaches(range) || coverTogether(sets, range));
  }

  /// A set, and the next of its ranges that may extend what is covered.
  private record Candidate(KeyRanges set, KeyRange range) {}

  /// Merges the sets in one pass, because many roles may cover a range in turn.
  private static boolean coverTogether(List<KeyRanges> sets, KeyRange range) {
    var candidates =
        new PriorityQueue<Candidate>(Comparator.comparing(each -> each.range().start()));
    Bytes uncovered = range.start();
    for (KeyRanges set : sets) {
      offer(candidates, set, uncovered);
    }
    while (!candidates.isEmpty()) {
      Candidate next = candidates.remove();
      if (next.range().start().compareTo(uncovered) > 0) {
        return false;
      }
      Bytes end = next.range().end();
      if (end == null || next.range().reaches(range)) {
        return true;
      }
      uncovered = end.compareTo(uncovered) > 0 ? end : uncovered;
      offer(candidates, next.set(), uncovered);
    }
    return false;
  }

  private static void offer(Queue<Candidate> candidates, KeyRanges set, Bytes from) {
    KeyRange next = set.from(from);
    if (next != null) {
      candidates.add(new Candidate(set, next));
    }
  }

  private static @Nullable KeyRange around(List<KeyRanges> sets, Bytes key) {
    for (int i = 0; i < sets.size(); i++) {
      KeyRange found = sets.get(i).around(key);
      if (found != null) {
        return found;
      }
    }
    return null;
  }
}
