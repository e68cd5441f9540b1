package io.kvorum.suite.day;

import com.google.common.util.concurrent.Futures;
import io.kvorum.testkit.Await;
import io.kvorum.testkit.Pacing;
import java.io.Closeable;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Consumer;

/// Applications that work side by side, each in rounds.
public final class Applications implements Closeable {
  static final Duration BOUND = Duration.ofMinutes(3);

  /// An event that takes longer is missed.
  private static final Duration EVENT_TIMEOUT = Duration.ofSeconds(30);

  /// Each application's loop. It ends early only for a defect of the test.
  private final Map<Application, Future<?>> loops = new LinkedHashMap<>();

  /// For each idle application, the one that writes its key.
  private final Map<Application, Application> writers = new LinkedHashMap<>();

  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private final ReadWriteLock working = new ReentrantReadWriteLock();

  /// Returns when the application has done its first round.
  public void start(Application application) {
    Await.until("an application has started", BOUND, application::work);
    loops.put(application, threads.submit(() -> loop(application)));
  }

  public void startIdle(Application idle, Application writer) {
    start(idle);
    writers.put(idle, writer);
  }

  private void loop(Application application) {
    try (application) {
      while (!threads.isShutdown()) {
        working.readLock().lock();
        try {
          application.work();
        } finally {
          working.readLock().unlock();
        }
        Pacing.pause(application.roundPause());
      }
    }
  }

  /// Runs the action while no application makes a call. The libraries' streams go on.
  public void betweenCalls(Runnable action) {
    working.writeLock().lock();
    try {
      action.run();
    } finally {
      working.writeLock().unlock();
    }
  }

  /// Has every application do a round and get an event, so that all harm so far is reported.
  public void settle() {
    loops.values().stream().filter(Future::isDone).forEach(Futures::getUnchecked);
    forAll(application -> {
      application.work();
      Application writer = writers.get(application);
      if (writer != null) {
        application.signalFrom(writer);
      }
      application.awaitEvents(Instant.now().plus(EVENT_TIMEOUT));
    });
  }

  private void forAll(Consumer<Application> action) {
    loops.keySet().stream()
        .map(each -> threads.submit(() -> action.accept(each)))
        .toList()
        .forEach(Futures::getUnchecked);
  }

  @Override
  public void close() {
    threads.close();
  }
}
