package io.kvorum.node.core.kv.v2;

import io.kvorum.node.core.invariant.Invariant;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.model.ResponseBudget;
import io.kvorum.node.core.kv.model.V2Command;
import io.kvorum.node.core.kv.model.V2Event;
import io.kvorum.node.core.kv.model.V2Event.Action;
import io.kvorum.node.core.kv.model.V2Node;
import io.kvorum.node.core.kv.model.V2Rejection;
import io.kvorum.node.core.kv.store.Rows;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Applies commands to the API v2 tree, with the semantics of etcd's v2 store. A successful change
/// takes the next index; a rejected one has no effect.
///
/// A change may exceed the heap, and a path may be thousands of levels deep. So nothing recurses,
/// and large changes are written in parts (see `PartialEntry`). Reapplying a partly written command
/// yields the same state.
final class V2Tree {

  /// An expiration before the year 2000 means that the node never expires.
  private static final long EARLIEST_EXPIRATION = 946_684_800_000_000_000L;

  private static final int UNIQUE_DIGITS = 20;

  /// Nodes are removed in portions of this many nodes, or this many bytes of keys.
  private static final int PORTION_NODES = 1_000;

  private static final int PORTION_BYTES = 1 << 20;

  private final V2Overlay rows;
  private final V2Store.MemoryLimit limit;

  V2Tree(V2Overlay rows, V2Store.MemoryLimit limit) {
    this.rows = rows;
    this.limit = limit;
  }

  /// The result of a change.
  private sealed interface Result {

    /// The change succeeded.
    ///
    /// @param ended the paths of all nodes that were removed; null if there were too many to hold
    record Done(V2Event event, @Nullable List<String> ended) implements Result {

      Outcome.V2Done at(long revision) {
        return new Outcome.V2Done(revision, event.index(), event, ended);
      }
    }

    record Rejected(V2Rejection reason, String cause, long index) implements Result {}
  }

  /// Rejects a change. It is thrown before the change has written anything.
  private static final class RejectedException extends Exception {

    private static final long serialVersionUID = 1;

    private final transient Result.Rejected rejected;

    RejectedException(Result.Rejected rejected) {
      super(rejected.cause(), null, false, false);
      this.rejected = rejected;
    }
  }

  Outcome apply(V2Command command, long revision) {
    if (command instanceof V2Command.Expire(long now)) {
      List<Result.Done> ended = expire(now);
      return new Outcome.V2Expired(
          revision, ended == null ? null : ended.stream().map(done -> done.at(revision)).toList());
    }
    return switch (change(command)) {
      case Result.Done done -> done.at(revision);
      case Result.Rejected(V2Rejection reason, String cause, long at) ->
          new Outcome.V2Rejected(action(command), reason, cause, at);
    };
  }

  /// Applies any command except `Expire`.
  private Result change(V2Command command) {
    try {
      return switch (command) {
        case V2Command.Set set -> set(set);
        case V2Command.Create create -> create(create);
        case V2Command.Update update -> update(update);
        case V2Command.CompareAndSwap swap -> swap(swap);
        case V2Command.Delete delete -> delete(delete);
        case V2Command.CompareAndDelete delete -> delete(delete);
        case V2Command.Expire _ ->
            throw new IllegalArgumentException("what expires is no single change");
      };
    } catch (RejectedException e) {
      return e.rejected;
    }
  }

  /// The action that a command reports, whether it succeeds or not.
  private static Action action(V2Command command) {
    return switch (command) {
      case V2Command.Set _ -> Action.SET;
      case V2Command.Create _ -> Action.CREATE;
      case V2Command.Update _ -> Action.UPDATE;
      case V2Command.CompareAndSwap _ -> Action.COMPARE_AND_SWAP;
      case V2Command.Delete _ -> Action.DELETE;
      case V2Command.CompareAndDelete _ -> Action.COMPARE_AND_DELETE;
      case V2Command.Expire _ -> Action.EXPIRE;
    };
  }

  /// Removes the expired nodes, earliest first. Returns null if there were too many to hold.
  private @Nullable List<Result.Done> expire(long now) {
    @Nullable List<Result.Done> done = new ArrayList<>();
    byte[] due = maybeDue(V2Rows.expirationsFrom(), now);
    while (due != null) {
      String path = V2Rows.expiringPath(due);
      V2Entry entry = present(path);
      Result.Done ended = end(Action.EXPIRE, path, entry, now);
      if (done != null && limit.maybeReserveEvents(eventBytes(path) + entry.value().length())) {
        done.add(ended);
      } else {
        done = null;
      }
      limit.maybeCommitPart();
      due = maybeDue(due, now);
    }
    return done;
  }

  private static long eventBytes(String path) {
    return (long) ResponseBudget.OVERHEAD_BYTES + path.length();
  }

  /// Returns the key of the first expired node at or after `from`, or null.
  private byte @Nullable [] maybeDue(byte[] from, long now) {
    var first = new ArrayList<byte[]>(1);
    rows.scan(
        from,
        V2Rows.expirationsTo(),
        (key, _) -> {
          if (V2Rows.expiration(key) <= now) {
            first.add(key);
          }
          return false;
        });
    return first.isEmpty() ? null : first.getFirst();
  }

  private Result set(V2Command.Set set) throws RejectedException {
    if (set.lifetime().refresh()) {
      V2Entry present = find(set.path());
      return set(set, present.value(), present);
    }
    return set(set, set.value(), findOrNull(set.path()));
  }

  private Result set(V2Command.Set set, String value, @Nullable V2Entry old)
      throws RejectedException {
    return make(
        new Made(Action.SET, set.path(), set.directory(), value, set.lifetime(), set.now()), old);
  }

  private Result create(V2Command.Create create) throws RejectedException {
    String path = create.path();
    if (create.unique()) {
      String digits = Long.toString(V2Rows.index(rows) + 1);
      path = V2Rows.child(path, "0".repeat(UNIQUE_DIGITS - digits.length()) + digits);
    }
    return make(
        new Made(
            Action.CREATE,
            path,
            create.directory(),
            create.value(),
            create.lifetime(),
            create.now()),
        null);
  }

  /// A node to create.
  private record Made(
      Action action,
      String path,
      boolean directory,
      String value,
      V2Command.Lifetime lifetime,
      long now) {}

  /// @param replaced the existing node to replace; null if there must be none
  private Result make(Made made, @Nullable V2Entry replaced) throws RejectedException {
    String path = made.path();
    checkWritable(path);
    long index = V2Rows.index(rows) + 1;
    long expiration = made.lifetime().expiration();
    if (expiration < EARLIEST_EXPIRATION) {
      expiration = 0;
    }
    int missing = endOfFirstMissing(path);
    if (made.action() == Action.CREATE && V2Rows.find(rows, path) != null) {
      throw rejected(V2Rejection.KEY_EXISTS, path);
    }
    if (replaced != null && replaced.directory()) {
      throw rejected(V2Rejection.NOT_A_FILE, path);
    }
    for (int end = missing; end > 0; end = path.indexOf('/', end + 1)) {
      rows.put(V2Rows.nodeKey(path.substring(0, end)), V2Rows.entry(V2Entry.newDirectory(index)));
      limit.maybeCommitPart();
    }
    var entry =
        new V2Entry(
            made.directory(), index, index, expiration, made.directory() ? "" : made.value());
    write(path, entry, replaced);
    V2Node before = replaced == null ? null : replaced.shown(path, made.now());
    boolean silent = made.action() == Action.SET && made.lifetime().refresh();
    return done(new V2Event(made.action(), entry.shown(path, made.now()), before, silent));
  }

  private Result update(V2Command.Update update) throws RejectedException {
    checkWritable(update.path());
    V2Entry old = find(update.path());
    if (old.directory() && !update.value().isEmpty()) {
      throw rejected(V2Rejection.NOT_A_FILE, update.path());
    }
    return rewrite(
        Action.UPDATE, update.path(), old, update.value(), update.lifetime(), update.now());
  }

  private Result swap(V2Command.CompareAndSwap swap) throws RejectedException {
    checkWritable(swap.path());
    V2Entry old = find(swap.path());
    compare(swap.path(), old, swap.expected());
    return rewrite(
        Action.COMPARE_AND_SWAP, swap.path(), old, swap.value(), swap.lifetime(), swap.now());
  }

  /// A directory keeps its index: only its lifetime changes.
  private Result rewrite(
      Action action,
      String path,
      V2Entry old,
      String value,
      V2Command.Lifetime lifetime,
      long now) {
    long index = V2Rows.index(rows) + 1;
    String kept = lifetime.refresh() ? old.value() : value;
    V2Entry entry = old.changed(kept, index, lifetime.expiration());
    write(path, old.directory() ? old.changed("", old.modified(), entry.expiration()) : entry, old);
    return done(
        new V2Event(action, entry.shown(path, now), old.shown(path, now), lifetime.refresh()));
  }

  private Result delete(V2Command.Delete delete) throws RejectedException {
    checkWritable(delete.path());
    V2Entry entry = find(delete.path());
    if (entry.directory()) {
      if (!delete.directory() && !delete.recursive()) {
        throw rejected(V2Rejection.NOT_A_FILE, delete.path());
      }
      if (!delete.recursive() && hasChildren(delete.path())) {
        throw rejected(V2Rejection.DIRECTORY_NOT_EMPTY, delete.path());
      }
    }
    return end(Action.DELETE, delete.path(), entry, delete.now());
  }

  private Result delete(V2Command.CompareAndDelete delete) throws RejectedException {
    V2Entry entry = find(delete.path());
    compare(delete.path(), entry, delete.expected());
    return end(Action.COMPARE_AND_DELETE, delete.path(), entry, delete.now());
  }

  private Result.Done end(Action action, String path, V2Entry entry, long now) {
    var ended = new Ended();
    if (entry.directory()) {
      removeAll(V2Rows.deeperThanChildrenOf(path), ended);
      removeAll(V2Rows.childrenOf(path), ended);
    }
    remove(V2Rows.nodeKey(path), path, entry.expiration(), ended);
    V2Event event = ending(action, path, entry, now);
    keep(event);
    return new Result.Done(event, ended.paths);
  }

  private V2Event ending(Action action, String path, V2Entry entry, long now) {
    long index = V2Rows.index(rows) + 1;
    boolean directory = entry.directory() && action != Action.COMPARE_AND_DELETE;
    var node = new V2Node(path, null, directory, 0, 0, List.of(), index, entry.created());
    return new V2Event(action, node, entry.shown(path, now), false);
  }

  /// The paths of the removed nodes; null once they do not fit in memory.
  private final class Ended {
    @Nullable List<String> paths = new ArrayList<>();

    void add(String path) {
      if (paths != null && limit.maybeReserveEvents(eventBytes(path))) {
        paths.add(path);
      } else {
        paths = null;
      }
    }
  }

  /// A node that is about to be removed.
  @SuppressWarnings("ArrayRecordComponent") // Never compared.
  private record Ending(byte[] key, long expiration) {}

  private void removeAll(byte[] prefix, Ended ended) {
    byte[] from = prefix;
    byte[] to = Rows.prefixEnd(prefix);
    for (List<Ending> next = firstOf(from, to); !next.isEmpty(); next = firstOf(from, to)) {
      for (Ending node : next) {
        remove(node.key(), V2Rows.path(node.key()), node.expiration(), ended);
      }
      from = next.getLast().key();
      limit.maybeCommitPart();
    }
  }

  private List<Ending> firstOf(byte[] from, byte[] to) {
    var found = new ArrayList<Ending>();
    var room = new long[] {PORTION_BYTES};
    rows.scan(
        from,
        to,
        (key, row) -> {
          found.add(new Ending(key, V2Rows.expirationOf(row)));
          room[0] -= key.length;
          return found.size() < PORTION_NODES && room[0] > 0;
        });
    return found;
  }

  private void remove(byte[] key, String path, long expiration, Ended ended) {
    rows.delete(key);
    if (expiration != 0) {
      rows.delete(V2Rows.expirationKey(expiration, path));
    }
    ended.add(path);
  }

  private Result done(V2Event event) {
    keep(event);
    return new Result.Done(event, List.of());
  }

  private void keep(V2Event event) {
    long index = event.index();
    rows.put(V2Rows.indexKey(), V2Rows.index(index));
    rows.put(V2Rows.eventKey(index), V2Rows.event(event));
    if (index > V2Rows.HISTORY) {
      rows.delete(V2Rows.eventKey(index - V2Rows.HISTORY));
    }
  }

  private void write(String path, V2Entry entry, @Nullable V2Entry old) {
    if (old != null && old.expiration() != 0) {
      rows.delete(V2Rows.expirationKey(old.expiration(), path));
    }
    rows.put(V2Rows.nodeKey(path), V2Rows.entry(entry));
    if (entry.expiration() != 0) {
      rows.put(V2Rows.expirationKey(entry.expiration(), path), Rows.NOTHING);
    }
  }

  private void checkWritable(String path) throws RejectedException {
    if (path.equals("/")) {
      throw rejected(V2Rejection.ROOT_READ_ONLY, "/");
    }
  }

  private void compare(String path, V2Entry entry, V2Command.Expected expected)
      throws RejectedException {
    if (entry.directory()) {
      throw rejected(V2Rejection.NOT_A_FILE, path.equals("/") ? "" : path);
    }
    var differences = new ArrayList<String>(2);
    if (!expected.value().isEmpty() && !expected.value().equals(entry.value())) {
      differences.add("[" + expected.value() + " != " + entry.value() + "]");
    }
    if (expected.index() != 0 && expected.index() != entry.modified()) {
      differences.add(
          "[" + Long.toUnsignedString(expected.index()) + " != " + entry.modified() + "]");
    }
    if (!differences.isEmpty()) {
      throw rejected(V2Rejection.COMPARE_FAILED, String.join(" ", differences));
    }
  }

  /// Returns the length of the path of the first missing ancestor, or -1 if all exist.
  private int endOfFirstMissing(String path) throws RejectedException {
    String parent = V2Rows.parent(path);
    return switch (V2Lookup.find(rows, parent)) {
      case V2Lookup.Found.Node(V2Entry entry) when entry.directory() -> -1;
      case V2Lookup.Found.Node _ -> throw rejected(V2Rejection.NOT_A_DIRECTORY, parent);
      case V2Lookup.Found.Nothing(V2Rejection reason, String where)
          when reason == V2Rejection.KEY_NOT_FOUND ->
          where.length();
      case V2Lookup.Found.Nothing(V2Rejection reason, String where) ->
          throw rejected(reason, where);
    };
  }

  private boolean hasChildren(String path) {
    byte[] prefix = V2Rows.childrenOf(path);
    return !firstOf(prefix, Rows.prefixEnd(prefix)).isEmpty();
  }

  /// The node, or null when it or a directory above it does not exist.
  private @Nullable V2Entry findOrNull(String path) throws RejectedException {
    V2Lookup.Found found = V2Lookup.find(rows, path);
    return switch (found) {
      case V2Lookup.Found.Node(V2Entry entry) -> entry;
      case V2Lookup.Found.Nothing(V2Rejection reason, String where) -> {
        if (reason != V2Rejection.KEY_NOT_FOUND) {
          throw rejected(reason, where);
        }
        yield null;
      }
    };
  }

  private V2Entry find(String path) throws RejectedException {
    return switch (V2Lookup.find(rows, path)) {
      case V2Lookup.Found.Node(V2Entry entry) -> entry;
      case V2Lookup.Found.Nothing(V2Rejection reason, String where) ->
          throw rejected(reason, where);
    };
  }

  private V2Entry present(String path) {
    V2Entry entry = V2Rows.find(rows, path);
    if (entry == null) {
      throw Invariant.unreachable("a listed node exists");
    }
    return entry;
  }

  private RejectedException rejected(V2Rejection reason, String cause) {
    return new RejectedException(new Result.Rejected(reason, cause, V2Rows.index(rows)));
  }
}
