package io.kvorum.node.server.api.kv;

import io.kvorum.node.core.kv.model.KeyRange;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.model.RangeQuery;
import io.kvorum.node.core.kv.model.ResponseBudget;
import io.kvorum.node.core.kv.read.PageCounts;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.transport.limits.Permit;
import io.kvorum.node.transport.limits.ReadBudget;
import org.jspecify.annotations.Nullable;

/// A client's position between two pages of a range. It retains the view that the pages come from,
/// and may hold the next page.
final class Listing implements AutoCloseable {

  /// The request that is expected next, with its revision.
  final RangeQuery next;

  final ReadView view;

  /// When the view was first retained for this client.
  final long beganNanos;

  final long pausedNanos = System.nanoTime();

  private final Permit memory;
  private final ReadBudget budget;
  private @Nullable RangePage ahead;

  /// Whether the next request has come, or the listing is closed.
  private boolean ended;

  /// Takes over a retained view, and a permit for the next page.
  Listing(RangeQuery next, ReadView view, long beganNanos, Permit memory, long maxPageBytes) {
    this.next = next;
    this.view = view;
    this.beganNanos = beganNanos;
    this.memory = memory;
    budget = new ReadBudget(memory).upTo(maxPageBytes);
  }

  /// Whether a query asks for a later part of the same range at the same revision.
  boolean precedes(RangeQuery query) {
    return query.revision() == next.revision()
        && query.rangeEnd().equals(next.rangeEnd())
        && query.key().compareTo(next.key()) >= 0;
  }

  /// Whether such a query has the same answer as the expected one.
  boolean isContinuedBy(RangeQuery query) {
    return query.withKey(next.key()).equals(next)
        && !view.hasKeys(new KeyRange(next.key(), query.key()), next.revision());
  }

  /// Reads the next page, unless it is too late or the page does not fit in the permit.
  synchronized void readAhead(PageCounts counts) {
    if (ended) {
      return;
    }
    RangePage page = RangePage.read(view, next, counts, budget);
    if (page.outcome() instanceof Outcome.Ranged) {
      ahead = page;
    } else {
      memory.close();
    }
  }

  /// Returns the page that was read ahead, and moves its memory to the call's budget. It waits for
  /// a running read. Returns null if there is no such page.
  synchronized @Nullable RangePage takeAhead(ResponseBudget room) {
    RangePage page = ahead;
    long bytes = memory.needed();
    dropAhead();
    return page == null || room.tryAcquire(bytes)
        ? page
        : new RangePage(new Outcome.ResponseTooLarge(), new EncodedKeyValues());
  }

  synchronized void dropAhead() {
    ended = true;
    ahead = null;
    memory.close();
  }

  @Override
  public void close() {
    dropAhead();
    view.close();
  }
}
