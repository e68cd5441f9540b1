package io.kvorum.node.console;

import com.google.protobuf.ByteString;
import io.kvorum.node.ctl.client.ChangeFeed;
import io.kvorum.node.ctl.client.KeyMergeJoin;
import io.kvorum.node.ctl.client.KeyPager;
import io.kvorum.node.ctl.client.RemoteStore;
import io.kvorum.node.ctl.client.SortedKeys;
import io.kvorum.node.ctl.console.CtlFailure;
import io.kvorum.node.ctl.diff.DiffReport;
import io.kvorum.node.ctl.diff.KeyDifference;
import io.kvorum.node.ctl.diff.PutBack;
import io.kvorum.node.proto.mvcc.Event;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Many keys at once: what has changed between two revisions, and copying, renaming, deleting and
/// undoing. Each call does a part, and says where the next one goes on.
record KeyChanges(VisibleKeys keys, ConsoleCall call) {
  private static final int MAX_CHANGES = 1_000;
  private static final int MAX_REWORKED_KEYS = 2_000;
  private static final int MAX_REWORKED_BYTES = 8 << 20;
  private static final Duration BUDGET = Duration.ofSeconds(3);

  /// etcd 3.4 reports progress even to a watcher that is behind, and serves those every 100 ms.
  private static final Duration QUIET = Duration.ofMillis(150);

  /// @param version the key's new version; 0 for a deletion
  record Change(long revision, ByteString key, long version) {}

  /// @param through the last revision that was looked at
  /// @param omitted the number of changes up to it that are not listed
  record Changes(List<Change> changes, long through, long omitted) {}

  record Skipped(ByteString key, DiffReport.Fate fate) {}

  record Progress(long done, List<Skipped> skipped, @Nullable ByteString next) {}

  /// The changes after revision `from` up to `to`, oldest first.
  Changes list() throws CtlFailure, IOException {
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
      throws CtlFailure, IOException {
    long through = call.number("from");
    long end = System.nanoTime() + BUDGET.toNanos();
    int full = changes.size() + MAX_CHANGES;
    try (var feed = new ChangeFeed(part, through + 1)) {
      while (through < to && changes.size() < full && System.nanoTime() < end) {
        switch (feed.next(QUIET)) {
          case ChangeFeed.Update.Changes(long revision, List<Event> events) -> {
            events.forEach(event ->
                changes.add(
                    new Change(revision, event.getKv().getKey(), event.getKv().getVersion())));
            through = revision;
          }
          case ChangeFeed.Update.Progress(long revision) -> through = revision;
          case ChangeFeed.Update.Compacted _ -> throw new Refusal(Refusal.Kind.COMPACTED, "");
          case ChangeFeed.Update.Idle _ -> feed.requestProgress();
        }
      }
    }
    return Math.min(through, to);
  }

  /// Works on the keys as they were at revision `to`. One that has changed since is skipped, and no
  /// key is overwritten by a copy.
  Progress rework() throws CtlFailure, IOException {
    String kind = call.text("kind");
    if (call.number("to") == 0 || (kind.equals("undo") && call.number("from") == 0)) {
      throw new Refusal(Refusal.Kind.BAD_REQUEST, "a revision is missing");
    }
    var skipped = new ArrayList<Skipped>();
    List<RemoteStore> parts = keys.within(call.span());
    if (parts.isEmpty()) {
      return new Progress(0, skipped, null);
    }
    var differences = new ArrayList<KeyDifference>();
    ByteString next = scan(parts.getFirst(), differences);
    List<KeyDifference> done;
    try {
      done =
          switch (kind) {
            case "undo", "delete" -> putBack(differences, skipped);
            case "copy" -> putBack(differences.stream().map(this::copyOf).toList(), skipped);
            case "rename" -> {
              Set<ByteString> copied =
                  putBack(differences.stream().map(this::copyOf).toList(), skipped).stream()
                      .map(KeyDifference::key)
                      .collect(Collectors.toSet());
              yield putBack(
                  differences.stream().filter(each -> copied.contains(copyOf(each).key())).toList(),
                  skipped);
            }
            default -> throw new Refusal(Refusal.Kind.BAD_REQUEST, "there is no kind " + kind);
          };
    } finally {
      if (!differences.isEmpty()) {
        call.audit(
            kind,
            keys.user(),
            Map.of(
                "key",
                differences.getFirst().key(),
                "lastKey",
                differences.getLast().key(),
                "target",
                call.bytes("target"),
                "keys",
                differences.size(),
                "revision",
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
      throws CtlFailure, IOException {
    String kind = call.text("kind");
    SortedKeys before =
        kind.equals("undo") ? new KeyPager(part, call.number("from")) : SortedKeys.NONE;
    var join =
        new KeyMergeJoin(before, new KeyPager(part, call.number("to"), kind.equals("delete")));
    long began = System.nanoTime();
    long bytes = 0;
    for (KeyMergeJoin.Pair pair = join.next(); pair != null; pair = join.next()) {
      KeyDifference found = KeyDifference.of(pair);
      if (differences.size() == MAX_REWORKED_KEYS
          || bytes > MAX_REWORKED_BYTES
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

  /// A copy is what puts back a key that was never there.
  private KeyDifference copyOf(KeyDifference added) {
    ByteString key =
        call.bytes("target")
            .concat(
                added.key().substring(Math.min(added.key().size(), call.bytes("prefix").size())));
    return new KeyDifference(
        key, Objects.requireNonNull(added.after()).toBuilder().setKey(key).build(), null);
  }

  private List<KeyDifference> putBack(List<KeyDifference> differences, List<Skipped> skipped)
      throws CtlFailure, IOException {
    var done = new ArrayList<KeyDifference>();
    var putBack =
        new PutBack(
            new RemoteStore(keys.client(), call.span()),
            true,
            (difference, fate) -> {
              if (fate == DiffReport.Fate.PUT_BACK) {
                done.add(difference);
              } else {
                skipped.add(new Skipped(difference.key(), fate));
              }
            });
    for (KeyDifference difference : differences) {
      putBack.add(difference);
    }
    putBack.flush();
    return done;
  }
}
