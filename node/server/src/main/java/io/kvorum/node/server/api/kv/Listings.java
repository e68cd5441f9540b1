package io.kvorum.node.server.api.kv;

import io.kvorum.node.core.invariant.Invariant;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.model.RangeQuery;
import io.kvorum.node.core.kv.read.PageCounts;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.net.background.Timers;
import io.kvorum.node.transport.limits.ClientMemory;
import io.kvorum.node.transport.limits.ReadBudget;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Serves clients that read a range page by page at one revision, as kube-apiserver does.
///
/// Later pages come from the view of the first one. There the revision is still the newest, so they
/// need not look for older versions, however much is written meanwhile. Once a client has asked for
/// two adjacent pages, the next one is read while it takes the current one.
///
/// The keys at a revision never change, so all this affects only speed. The newest view decides on
/// permissions and compaction, as for any read.
public final class Listings implements AutoCloseable {

  private static final int MAX_LISTINGS = 32;

  /// A request for fewer keys is rarely part of a listing, and is quick anyway.
  private static final int MIN_PAGE_KEYS = 100;

  /// A listing ends after this long without a request.
  private static final Duration MAX_PAUSE = Duration.ofSeconds(2);

  /// A view keeps the store from dropping overwritten rows. After this long, a listing moves on to
  /// the newest one.
  private static final long MAX_VIEW_NANOS = TimeUnit.SECONDS.toNanos(60);

  private final PageCounts counts;
  private final ClientMemory memory;
  private final long maxPauseNanos;

  /// Reads ahead and ends idle listings. With one thread, guesses never take more than a core.
  private final ScheduledExecutorService reader;

  /// The listings that wait for their next request, oldest first.
  private final List<Listing> paused = new ArrayList<>();

  /// Those of them whose next page is to be read.
  private final List<Listing> toRead = new ArrayList<>();

  private boolean isReadScheduled;
  private boolean isExpiryScheduled;
  private boolean closed;

  public Listings(PageCounts counts, ClientMemory memory) {
    this(
        counts,
        memory,
        MAX_PAUSE,
        new ScheduledThreadPoolExecutor(
            1, Thread.ofPlatform().name("read-ahead").daemon().factory()));
  }

  Listings(
      PageCounts counts, ClientMemory memory, Duration maxPause, ScheduledExecutorService reader) {
    this.counts = counts;
    this.memory = memory;
    this.maxPauseNanos = maxPause.toNanos();
    this.reader = reader;
  }

  /// Answers a range as the newest view would. It may wait, so it must not run on an event loop.
  RangePage read(ReadView newest, RangeQuery asked, ReadBudget room) {
    if (!isPage(asked, newest)) {
      return RangePage.read(newest, asked, counts, room);
    }
    RangeQuery query = asked.withRevision(newest.revisionOf(asked));
    try (Listing before = take(query)) {
      boolean continued = before != null && before.isContinuedBy(query);
      RangePage ahead = before != null && continued ? before.takeAhead(room) : null;
      if (before != null) {
        before.dropAhead();
      }
      long now = System.nanoTime();
      ReadView view = newest;
      long began = now;
      if (before != null && now - before.beganNanos < MAX_VIEW_NANOS) {
        view = before.view;
        began = before.beganNanos;
      }
      RangePage page = ahead != null ? ahead : RangePage.read(view, query, counts, room);
      if (page.hasMore()) {
        RangeQuery next = query.withKey(page.kvs().lastKey().next());
        pause(next, view, began, continued && mayReadAhead(room.needed()));
      }
      return page.outcome() instanceof Outcome.Ranged ranged
          ? new RangePage(new Outcome.Ranged(newest.revision(), ranged.result()), page.kvs())
          : page;
    }
  }

  /// Most of the memory stays for what clients have asked for.
  private boolean mayReadAhead(long pageBytes) {
    return pageBytes <= memory.capacity() / 8 && memory.isAmple();
  }

  private static boolean isPage(RangeQuery query, ReadView newest) {
    return query.endsAtLimit()
        && query.limit() >= MIN_PAGE_KEYS
        && query.revision() <= newest.revision()
        && newest.revisionOf(query) >= newest.compactRevision();
  }

  /// Removes the listing that is closest before the query. A client that spreads its requests over
  /// the members skips pages here.
  private synchronized @Nullable Listing take(RangeQuery query) {
    Listing closest = null;
    for (Listing listing : paused) {
      if (listing.precedes(query)
          && (closest == null || listing.next.key().compareTo(closest.next.key()) > 0)) {
        closest = listing;
      }
    }
    paused.remove(closest);
    toRead.remove(closest);
    return closest;
  }

  private void pause(RangeQuery next, ReadView view, long beganNanos, boolean readAhead) {
    if (next.key().length() + next.rangeEnd().length() > PageCounts.MAX_KEY_BYTES) {
      return;
    }
    Invariant.check(view.maybeRetain(), "a view is retained while it is read");
    var listing = new Listing(next, view, beganNanos, memory.own().permit(), memory.capacity() / 8);
    Listing dropped = add(listing, readAhead);
    if (dropped != null) {
      dropped.close();
    }
  }

  /// Returns the listing that has to go, if any.
  private synchronized @Nullable Listing add(Listing listing, boolean readAhead) {
    if (closed) {
      return listing;
    }
    paused.add(listing);
    if (readAhead) {
      toRead.add(listing);
    }
    scheduleWork();
    if (paused.size() <= MAX_LISTINGS) {
      return null;
    }
    toRead.remove(paused.getFirst());
    return paused.removeFirst();
  }

  /// The reader's queue holds at most one task of each kind.
  private synchronized void scheduleWork() {
    if (!toRead.isEmpty() && !isReadScheduled) {
      isReadScheduled = true;
      reader.execute(this::readAhead);
    }
    if (!paused.isEmpty() && !isExpiryScheduled) {
      isExpiryScheduled = true;
      long left = paused.getFirst().pausedNanos + maxPauseNanos - System.nanoTime();
      Timers.after(reader, left, TimeUnit.NANOSECONDS, this::expire);
    }
  }

  /// A failure is not lost: the client's request reads the same rows again.
  private void readAhead() {
    Listing listing;
    synchronized (this) {
      isReadScheduled = false;
      listing = toRead.isEmpty() ? null : toRead.removeFirst();
      scheduleWork();
    }
    if (listing != null && mayReadAhead(0)) {
      listing.readAhead(counts);
    }
  }

  private void expire() {
    List<Listing> idle;
    synchronized (this) {
      isExpiryScheduled = false;
      long now = System.nanoTime();
      idle = removeAll(listing -> now - listing.pausedNanos >= maxPauseNanos);
      scheduleWork();
    }
    idle.forEach(Listing::close);
  }

  private synchronized List<Listing> removeAll(Predicate<Listing> unwanted) {
    List<Listing> removed = paused.stream().filter(unwanted).toList();
    paused.removeAll(removed);
    toRead.removeAll(removed);
    return removed;
  }

  /// Releases all views.
  @Override
  public void close() {
    synchronized (this) {
      closed = true;
    }
    removeAll(_ -> true).forEach(Listing::close);
    reader.shutdownNow();
  }
}
