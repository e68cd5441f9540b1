package io.kvorum.suite.day;

import io.kvorum.suite.day.ClientLibrary.Connection;
import io.kvorum.suite.day.ClientLibrary.Notice;
import io.kvorum.testkit.Await;
import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// An application with one stock client. It reports each harm once, and then repairs it as an
/// application would: it logs in, locks or watches again.
public final class Application implements Closeable {
  private static final int OBJECTS = 10;
  private static final int ROUNDS_PER_TTL = 6;
  private static final String EXPIRED_TOKEN = "invalid auth token";
  private static final String VALUE = "v".repeat(2_000);

  public enum Habit {
    /// Holds a lock and watches a key. In each round it writes and lists.
    BUSY,
    /// Only watches a key, so its connection is silent and its token expires.
    IDLE,
    /// Only holds a lock. It takes no second one, because many logins at once would be a fault.
    HOLDING
  }

  /// What an application does. Its name is unique among those of its user.
  public record Plan(String name, Habit habit, Duration callTimeout, Duration sessionTtl) {}

  private final ClientLibrary library;
  private final Access access;
  private final Plan plan;
  private final Consumer<Harm> harms;

  /// The revisions of acknowledged writes to the watched key that have had no event yet.
  private final Set<Long> expected = new TreeSet<>();

  /// Each client has its own, because a client that is closed reports ends.
  private Queue<Notice> notices = new ConcurrentLinkedQueue<>();

  private @Nullable Connection connection;
  private boolean locked;
  private boolean watching;
  private boolean gaveUp;

  /// Where a new watch begins, or 0 before the first.
  private long nextRevision;

  private int sessions;
  private int rounds;

  public Application(ClientLibrary library, Access access, Plan plan, Consumer<Harm> harms) {
    this.library = library;
    this.access = access;
    this.plan = plan;
    this.harms = harms;
  }

  Duration roundPause() {
    return plan.sessionTtl().dividedBy(ROUNDS_PER_TTL);
  }

  private Habit habit() {
    return plan.habit();
  }

  /// Does one round of work. Returns whether every call succeeded.
  public synchronized boolean work() {
    readNotices();
    if (gaveUp) {
      return true;
    }
    try {
      Connection client = connected();
      if (habit() != Habit.IDLE) {
        holdLock(client);
      }
      if (habit() == Habit.BUSY) {
        client.put(key("objects/" + rounds++ % OBJECTS), VALUE);
        client.list(key("objects/"));
      }
      if (habit() != Habit.HOLDING) {
        watchSignal(client);
      }
      return true;
    } catch (IOException e) {
      fail(e);
      return false;
    }
  }

  private void readNotices() {
    for (Notice notice = notices.poll(); notice != null; notice = notices.poll()) {
      switch (notice) {
        case Notice.Event(long revision) -> {
          expected.remove(revision);
          nextRevision = revision + 1;
        }
        case Notice.WatchEnded(String reason) -> endWatch(reason);
        case Notice.SessionLost(String reason) -> loseSession(reason);
      }
    }
  }

  private void endWatch(String reason) {
    if (watching) {
      report(Harm.Kind.ENDED_WATCH, reason);
      watching = false;
    }
    // The Python clients would hide that an idle token has expired. Node's client opens no more
    // watches after one was rejected.
    if (habit() == Habit.IDLE || reason.contains(EXPIRED_TOKEN)) {
      close();
    }
  }

  private void loseSession(String reason) {
    report(Harm.Kind.LOST_SESSION, reason);
    gaveUp = habit() == Habit.HOLDING;
    close();
  }

  private Connection connected() throws IOException {
    if (connection == null) {
      connection = library.connect(access, plan.callTimeout(), notices::add);
    }
    return connection;
  }

  private void holdLock(Connection client) throws IOException {
    if (!locked) {
      sessions++;
      client.lock(lockName(), plan.sessionTtl());
      locked = true;
    }
    client.renew();
    if (habit() == Habit.BUSY && client.list(lockName()) == 0) {
      notices.add(new Notice.SessionLost("the lock's key is gone"));
    }
  }

  private void watchSignal(Connection client) throws IOException {
    if (habit() == Habit.BUSY || nextRevision == 0) {
      expect(client.put(key("signal"), ""));
    }
    if (!watching) {
      client.watch(key("signal"), nextRevision);
      watching = true;
    }
  }

  private void expect(long revision) {
    expected.add(revision);
    if (nextRevision == 0) {
      nextRevision = revision;
    }
  }

  /// Has another application of the same user write the watched key.
  public synchronized void signalFrom(Application writer) {
    writer.write(key("signal")).ifPresent(this::expect);
  }

  private synchronized OptionalLong write(String key) {
    try {
      return OptionalLong.of(connected().put(key, ""));
    } catch (IOException e) {
      fail(e);
      return OptionalLong.empty();
    }
  }

  /// Waits for the events of all writes so far. Those that have not come by then are missed.
  public void awaitEvents(Instant deadline) {
    Set<Long> due;
    synchronized (this) {
      due = new TreeSet<>(expected);
    }
    Await.until(
        "the events have come or are missed", Applications.BOUND, () -> settle(due, deadline));
  }

  private synchronized boolean settle(Set<Long> due, Instant deadline) {
    readNotices();
    due.retainAll(expected);
    if (due.isEmpty() || Instant.now().isBefore(deadline)) {
      return due.isEmpty();
    }
    due.forEach(_ -> report(Harm.Kind.MISSED_EVENT, "no event for an acknowledged write"));
    expected.clear();
    nextRevision = 0;
    close();
    return true;
  }

  private void fail(IOException error) {
    String message = String.valueOf(error.getMessage());
    report(Harm.Kind.ERROR, message);
    if (message.contains(EXPIRED_TOKEN)) {
      // The Python clients log in only once, so the application needs a new one.
      endWatch("its client is logged out");
      close();
    }
  }

  private void report(Harm.Kind kind, String detail) {
    String client = library.name() + (access.endpoints().size() > 1 ? " with a list" : "");
    harms.accept(new Harm(client, kind, plan.name() + ": " + detail));
  }

  /// Each session has its own lock, so that it does not wait for the last one's lease.
  private String lockName() {
    return key("sessions/" + sessions + "/lock");
  }

  private String key(String name) {
    return "/" + access.user() + "/" + plan.name() + "/" + name;
  }

  /// Closes the client. Another round of work would open a new one.
  @Override
  public synchronized void close() {
    if (connection != null) {
      connection.close();
    }
    connection = null;
    notices = new ConcurrentLinkedQueue<>();
    locked = false;
    watching = false;
  }
}
