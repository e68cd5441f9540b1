package io.kvorum.node.ctl.migrate;

import com.google.protobuf.ByteString;
import io.kvorum.node.ctl.client.KeyPager;
import io.kvorum.node.ctl.client.KeySpan;
import io.kvorum.node.ctl.client.RemoteStore;
import io.kvorum.node.ctl.client.TxnBatch;
import io.kvorum.node.ctl.console.CtlFailure;
import io.kvorum.node.ctl.console.ExitStatus;
import io.kvorum.node.proto.etcd.Compare;
import io.kvorum.node.proto.etcd.RequestOp;
import io.kvorum.node.proto.etcd.TxnRequest;
import io.kvorum.node.proto.etcd.TxnResponse;
import io.kvorum.node.proto.mvcc.Event;
import io.kvorum.node.proto.mvcc.KeyValue;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// Applies one transaction per source revision, so both clusters keep the same revision numbers.
/// The target must have been restored from a snapshot of the source.
///
/// Transactions are pipelined and retried, but must commit in order and only once. Each has two
/// guards, and does nothing (using no revision) unless both hold:
///
/// - Its first key was last modified *before* the revision it creates. This rejects duplicates.
/// - The first key of the previous revision is as that revision left it. This enforces the order.
final class RevisionPreservingApplier implements ChangeApplier {

  private static final Comparator<ByteString> ORDER =
      ByteString.unsignedLexicographicalComparator();

  /// A wider revision is often one range deletion, and would be too large key by key.
  private static final int MAX_UNMERGED = 2_000;

  /// A revision in flight.
  private record Step(long revision, TxnPipeline.Sent sent) {}

  private final RemoteStore target;
  private final LeaseMirror leases;
  private final int maxOperations;
  private final TxnPipeline pipeline;
  private final Deque<Step> inFlight = new ArrayDeque<>();

  /// The last revision sent. Invariant: the revisions in flight end here and have no gaps.
  private long last;

  /// The comparison that holds in the target once that revision is committed.
  private @Nullable Compare guard;

  /// @param revision the current revision of both clusters
  RevisionPreservingApplier(
      RemoteStore target, LeaseMirror leases, int maxOperations, Duration timeout, long revision) {
    this.target = target;
    this.leases = leases;
    this.maxOperations = maxOperations;
    this.pipeline = new TxnPipeline(target, timeout);
    this.last = revision;
  }

  @Override
  public void apply(long revision, List<Event> changes) throws CtlFailure, IOException {
    if (revision != last + 1) {
      throw CtlFailure.error(
          "the source skips from revision %d to %d, so revisions cannot be preserved"
              .formatted(last, revision));
    }
    if (inFlight.size() >= TxnPipeline.MAX) {
      settle();
    }
    TxnRequest request = transaction(revision, changes);
    inFlight.add(new Step(revision, pipeline.start(request)));
    last = revision;
    guard = follows(changes.getFirst());
  }

  private TxnRequest transaction(long revision, List<Event> changes)
      throws CtlFailure, IOException {
    for (Event change : changes) {
      if (change.getType() == Event.EventType.PUT) {
        leases.ensure(change.getKv().getLease());
      }
    }
    var request = TxnRequest.newBuilder().addAllSuccess(operations(revision, changes));
    KeyValue first = changes.getFirst().getKv();
    request.addCompare(
        Compare.newBuilder()
            .setKey(first.getKey())
            .setTarget(Compare.CompareTarget.MOD)
            .setResult(Compare.CompareResult.LESS)
            .setModRevision(revision));
    if (changes.getFirst().getType() == Event.EventType.DELETE) {
      request.addCompare(
          Compare.newBuilder()
              .setKey(first.getKey())
              .setTarget(Compare.CompareTarget.VERSION)
              .setResult(Compare.CompareResult.GREATER));
    }
    if (guard != null) {
      request.addCompare(guard);
    }
    return request.build();
  }

  /// A comparison that holds while this change is the latest of its key.
  private static Compare follows(Event change) {
    var compare = Compare.newBuilder().setKey(change.getKv().getKey());
    return switch (change.getType()) {
      case DELETE -> compare.setTarget(Compare.CompareTarget.VERSION).setVersion(0).build();
      case PUT, UNRECOGNIZED ->
          compare
              .setTarget(Compare.CompareTarget.MOD)
              .setModRevision(change.getKv().getModRevision())
              .build();
    };
  }

  private List<RequestOp> operations(long revision, List<Event> changes)
      throws CtlFailure, IOException {
    if (changes.size() <= Math.min(maxOperations, MAX_UNMERGED)) {
      return changes.stream().map(TxnBatch::replay).toList();
    }
    List<RequestOp> operations = withRanges(changes);
    if (operations.size() > maxOperations) {
      throw CtlFailure.error(
          ("revision %d of the source changes %d keys, but a transaction is limited"
                  + " to %d operations: raise --max-txn-ops on the target's members and for "
                  + "this command")
              .formatted(revision, changes.size(), maxOperations));
    }
    return operations;
  }

  /// Merges deletions of adjacent keys into range deletions, to fit the operation limit.
  private List<RequestOp> withRanges(List<Event> changes) throws CtlFailure, IOException {
    flush();
    var operations = new ArrayList<RequestOp>();
    var written = new TreeSet<ByteString>(ORDER);
    changes.stream()
        .filter(change -> change.getType() == Event.EventType.PUT)
        .forEach(change -> written.add(change.getKv().getKey()));
    var run = new ArrayList<ByteString>();
    for (Event change : changes) {
      boolean deletes = change.getType() == Event.EventType.DELETE;
      ByteString key = change.getKv().getKey();
      if (!run.isEmpty() && (!deletes || ORDER.compare(run.getLast(), key) >= 0)) {
        addRanges(run, written, operations);
        run.clear();
      }
      if (deletes) {
        run.add(key);
      } else {
        operations.add(TxnBatch.put(change.getKv()));
      }
    }
    if (!run.isEmpty()) {
      addRanges(run, written, operations);
    }
    return operations;
  }

  /// Deletes ascending keys with as few ranges as possible, without touching other keys.
  private void addRanges(
      List<ByteString> run, NavigableSet<ByteString> written, List<RequestOp> into)
      throws CtlFailure, IOException {
    KeySpan all = KeySpan.between(run.getFirst(), run.getLast());
    var present = new KeyPager(new RemoteStore(target.client(), all), 0, true);
    int begin = 0;
    int at = 0;
    for (KeyValue pair = present.next(); pair != null && at < run.size(); pair = present.next()) {
      if (pair.getKey().equals(run.get(at))) {
        at++;
      } else {
        addRange(run.subList(begin, at), written, into);
        begin = at;
      }
    }
    addRange(run.subList(begin, run.size()), written, into);
  }

  private static void addRange(
      List<ByteString> keys, NavigableSet<ByteString> written, List<RequestOp> into) {
    if (keys.isEmpty()) {
      return;
    }
    ByteString between = written.ceiling(keys.getFirst());
    boolean alone = between == null || ORDER.compare(between, keys.getLast()) > 0;
    if (keys.size() == 1 || !alone) {
      keys.forEach(key -> into.add(TxnBatch.delete(key)));
      return;
    }
    KeySpan range = KeySpan.between(keys.getFirst(), keys.getLast());
    into.add(RequestOp.newBuilder().setRequestDeleteRange(range.delete()).build());
  }

  @Override
  public void flush() throws CtlFailure, IOException {
    while (!inFlight.isEmpty()) {
      settle();
    }
  }

  /// Waits for the oldest transaction. If it failed or its response was lost, all transactions in
  /// flight are retried one by one.
  private void settle() throws CtlFailure, IOException {
    Step oldest = inFlight.element();
    TxnResponse answer = answer(oldest);
    if (answer != null && answer.getSucceeded()) {
      check(oldest.revision(), answer);
      inFlight.remove();
      return;
    }
    for (Step step : inFlight) {
      var _ = answer(step);
    }
    while (!inFlight.isEmpty()) {
      repeat(inFlight.remove());
    }
  }

  private static @Nullable TxnResponse answer(Step step) throws CtlFailure {
    try {
      return step.sent().await();
    } catch (CtlFailure e) {
      if (e.exitCode().equals(ExitStatus.INTERRUPTED)) {
        throw e;
      }
      // An earlier transaction may be the cause. The retry reports a real error.
      return null;
    }
  }

  private void repeat(Step step) throws CtlFailure, IOException {
    if (target.revision() >= step.revision()) {
      return;
    }
    TxnResponse answer = target.commit(step.sent().request());
    if (answer.getSucceeded()) {
      check(step.revision(), answer);
    } else if (target.revision() < step.revision()) {
      throw CtlFailure.error(
          "the target differs from the source at revision %d: recreate the target with migrate --data-dir"
              .formatted(step.revision() - 1));
    }
  }

  private static void check(long revision, TxnResponse answer) throws CtlFailure {
    if (answer.getHeader().getRevision() != revision) {
      throw CtlFailure.error(
          ("revision %d of the source became %d of the target: another client writes"
                  + " to the target; recreate the target with migrate --data-dir")
              .formatted(revision, answer.getHeader().getRevision()));
    }
  }
}
