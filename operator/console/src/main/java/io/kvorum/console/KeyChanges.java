package io.kvorum.console;

import com.google.protobuf.ByteString;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.client.keys.ChangeFeed;
import io.kvorum.node.client.keys.KeyDifference;
import io.kvorum.node.client.keys.KeyMergeJoin;
import io.kvorum.node.client.keys.KeyPager;
import io.kvorum.node.client.keys.RemoteStore;
import io.kvorum.node.client.keys.Revert;
import io.kvorum.node.client.keys.SortedKeys;
import io.kvorum.node.client.keys.TxnBatch;
import io.kvorum.node.proto.etcd.TxnRequest;
import io.kvorum.node.proto.mvcc.Event;
import io.kvorum.node.proto.mvcc.KeyValue;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Many keys at once: what has changed between two revisions, and copying, renaming, deleting and
/// undoing. Each call does a part, and says where the next one goes on.
record KeyChanges(VisibleKeys keys, ConsoleCall call) {
  private static final int MAX_CHANGES = 1_000;
  private static final int MAX_BULK_EDITED_KEYS = 2_000;
  private static final int MAX_BULK_EDITED_BYTES = 8 << 20;
  private static final int MAX_COPIED_KEYS = 64;
  private static final int MAX_COPIED_BYTES = 1 << 20;
  private static final Duration BUDGET = Duration.ofSeconds(3);

  private static final Duration FIRST_CHANGE = Duration.ofMinutes(1);

  /// etcd 3.4 reports progress even to a watcher that is behind, and serves those every 100 ms.
  private static final Duration QUIET = Duration.ofMillis(150);

  /// @param version the key's new version; 0 for a deletion
  record Change(long revision, ByteString key, long version) {}

  /// @param through the last revision that was looked at
  /// @param omitted the number of changes up to it that are not listed
  record Changes(List<Change> changes, long through, long omitted) {}

  record Skipped(ByteString key, Revert.Disposition disposition) {}

  record Progress(long done, List<Skipped> skipped, @Nullable ByteString next) {}

  /// The changes after revision `from` up to `to`, oldest first.
  Changes list() throws ClientFailure, IOException {
    var changes = new ArrayList<Change>();
    long through = call.number("to");
    for (RemoteStore part : keys.within(call.span())) {
      through = collect(part, through, changes);
    }
    long last = through;
    changes.removeIf(change -> change.revision() > last);
    changes.sort(Comparator.comparingLong(Change::revision));
    // Only a revision that is wide by itself is cut.
    int shown = Math.min(changes.size(), 2 * MAX_CHANGES);
    return new Changes(changes.subList(0, shown), through, changes.size() - shown);
  }

  private long collect(RemoteStore part, long to, List<Change> changes)
      throws ClientFailure, IOException {
    long through = call.number("from");
    // The store tells nothing while it skips the changes of other keys. A page that ended then
    // would begin at the same revision again. So the budget counts from the first change.
    long end = System.nanoTime() + FIRST_CHANGE.toNanos();
    int full = changes.size() + MAX_CHANGES;
    try (var feed = new ChangeFeed(part, through + 1)) {
      while (through < to && changes.size() < full && System.nanoTime() < end) {
        switch (feed.next(QUIET)) {
          case ChangeFeed.Update.Changes(long revision, List<Event> events) -> {
            end = through == call.number("from") ? System.nanoTime() + BUDGET.toNanos() : end;
            events.forEach(event ->
                changes.add(
                    new Change(revision, event.getKv().getKey(), event.getKv().getVersion())));
            through = revision;
          }
          case ChangeFeed.Update.Progress(long revision) -> through = revision;
          case ChangeFeed.Update.Gap gap -> throw gap.failure();
          case ChangeFeed.Update.Idle _ -> feed.requestProgress();
        }
      }
    }
    return Math.min(through, to);
  }

  /// Works on the keys as they were at revision `to`. One that has changed since is skipped, and no
  /// key is overwritten by a copy.
  Progress bulkEdit() throws ClientFailure, IOException {
    String kind = call.text("kind");
    if (call.number("to") == 0 || (kind.equals("undo") && call.number("from") == 0)) {
      throw new Rejection(Rejection.Kind.BAD_REQUEST, "a revision is missing");
    }
    var skipped = new ArrayList<Skipped>();
    List<RemoteStore> parts = keys.within(call.span());
    if (parts.isEmpty()) {
      return new Progress(0, skipped, null);
    }
    var differences = new ArrayList<KeyDifference>();
    ByteString next = scan(parts.getFirst(), differences);
    var done = new ArrayList<KeyDifference>();
    Revert.Report report =
        (difference, disposition) -> {
          if (disposition == Revert.Disposition.REVERTED) {
            done.add(difference);
          } else {
            skipped.add(new Skipped(difference.key(), disposition));
          }
        };
    try {
      switch (kind) {
        case "undo", "delete" -> revert(differences, report);
        case "copy", "rename" -> copy(differences, report);
        default -> throw new Rejection(Rejection.Kind.BAD_REQUEST, "there is no kind " + kind);
      }
    } finally {
      if (!done.isEmpty()) {
        call.audit(
            kind,
            keys.user(),
            Map.of(
                "key",
                done.getFirst().key(),
                "lastKey",
                done.getLast().key(),
                "target",
                call.bytes("target"),
                "keys",
                done.size(),
                "seenRevision",
                call.number("to")));
      }
    }
    return new Progress(
        done.size(),
        skipped,
        next == null && parts.size() > 1 ? parts.get(1).scope().start() : next);
  }

  /// Compares `to` with `from`, or with nothing unless it is an undo. Returns the next key, if any.
  private @Nullable ByteString scan(RemoteStore part, List<KeyDifference> differences)
      throws ClientFailure, IOException {
    String kind = call.text("kind");
    SortedKeys before =
        kind.equals("undo") ? new KeyPager(part, call.number("from")) : SortedKeys.NONE;
    var join =
        new KeyMergeJoin(before, new KeyPager(part, call.number("to"), kind.equals("delete")));
    long began = System.nanoTime();
    long bytes = 0;
    for (KeyMergeJoin.Pair pair = join.next(); pair != null; pair = join.next()) {
      KeyDifference found = KeyDifference.of(pair);
      if (differences.size() == MAX_BULK_EDITED_KEYS
          || bytes > MAX_BULK_EDITED_BYTES
          || System.nanoTime() - began > BUDGET.toNanos()) {
        return found.key();
      }
      if (!found.isNone()) {
        differences.add(found);
        bytes += found.bytes();
      }
    }
    return null;
  }

  /// Copies keys that are unchanged to names that are free. A rename deletes each in the same
  /// transaction. What fails or is too large is split in halves.
  private void copy(List<KeyDifference> found, Revert.Report report)
      throws ClientFailure, IOException {
    boolean fits =
        found.size() == 1
            || (found.size() <= MAX_COPIED_KEYS
                && found.stream().mapToLong(KeyDifference::bytes).sum() < MAX_COPIED_BYTES);
    if (found.isEmpty()
        || (fits
            && new RemoteStore(keys.client(), call.span())
                .commitOnce(copying(found))
                .getSucceeded())) {
      for (KeyDifference each : found) {
        report.add(each, Revert.Disposition.REVERTED);
      }
    } else if (found.size() == 1) {
      report.add(found.getFirst(), Revert.Disposition.CHANGED_AGAIN);
    } else {
      copy(found.subList(0, found.size() / 2), report);
      copy(found.subList(found.size() / 2, found.size()), report);
    }
  }

  private TxnRequest copying(List<KeyDifference> found) {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    for (KeyDifference each : found) {
      KeyValue source = Objects.requireNonNull(each.after());
      ByteString target =
          call.bytes("target")
              .concat(
                  source
                      .getKey()
                      .substring(Math.min(source.getKey().size(), call.bytes("prefix").size())));
      txn.addCompare(TxnBatch.unchanged(source.getKey(), source.getModRevision()))
          .addCompare(TxnBatch.unchanged(target, 0));
      txn.addSuccess(TxnBatch.put(source.toBuilder().setKey(target).build()));
      if (call.text("kind").equals("rename")) {
        txn.addSuccess(TxnBatch.delete(source.getKey()));
      }
    }
    return txn.build();
  }

  private void revert(List<KeyDifference> differences, Revert.Report report)
      throws ClientFailure, IOException {
    var revert = new Revert(new RemoteStore(keys.client(), call.span()), true, report);
    for (KeyDifference difference : differences) {
      revert.add(difference);
    }
    revert.flush();
  }
}
