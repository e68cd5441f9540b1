package io.kvorum.node.ctl.v3;

import io.grpc.Status;
import io.kvorum.node.cli.command.Invocation;
import io.kvorum.node.cli.format.Printout;
import io.kvorum.node.cli.terminal.Console;
import io.kvorum.node.cli.terminal.ConsoleOutput;
import io.kvorum.node.client.ErrorType;
import io.kvorum.node.client.RpcErrors;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.client.compat.ExitStatus;
import io.kvorum.node.client.keys.FlowControlledWatch;
import io.kvorum.node.client.keys.FlowControlledWatch.Delivery;
import io.kvorum.node.proto.etcd.WatchCreateRequest;
import io.kvorum.node.proto.etcd.WatchResponse;
import io.kvorum.node.proto.mvcc.Event;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/// Runs watches over one stream, and resumes them at another endpoint when it breaks. Each watch
/// tracks its next revision, so no event is lost or printed twice.
///
/// One thread owns the session. User input and responses reach it through a bounded queue. The next
/// response is requested only after the previous one is printed.
final class WatchSession {

  private static final int INPUTS_MAX = 32;

  /// Room for one response and the end of the stream, for both the old and the new stream.
  private static final int ANSWERS_MAX = 8;

  private static final Duration RECONNECT_PAUSE = Duration.ofMillis(100);

  /// One watch: its request, the command to run for its events, and where to resume.
  static final class Watcher {

    private final WatchCreateRequest request;
    private final List<String> command;

    /// The first revision not yet printed. 0 until the server confirms the watch.
    private long nextRevision;

    Watcher(WatchCreateRequest request, List<String> command) {
      this.request = request;
      this.command = List.copyOf(command);
      this.nextRevision = request.getStartRevision();
    }

    private WatchCreateRequest.Builder resumed() {
      return request.toBuilder().setStartRevision(nextRevision);
    }
  }

  /// A request from the user.
  sealed interface Input extends Signal {
    record Start(Watcher watcher) implements Input {}

    record Progress() implements Input {}

    /// An invalid line. The session continues.
    record Invalid(String text) implements Input {}

    /// The last input: how the session ends.
    record End(ClientFailure failure) implements Input {}
  }

  /// An item in the session's queue.
  sealed interface Signal {
    record FromStream(Delivery delivery) implements Signal {}
  }

  private final Invocation invocation;
  private final Console console;
  private final boolean interactive;
  private final BlockingQueue<Signal> signals = new ArrayBlockingQueue<>(INPUTS_MAX + ANSWERS_MAX);
  private final Semaphore inputRoom = new Semaphore(INPUTS_MAX);

  /// Watches awaiting confirmation. The server confirms them in this order.
  private final Deque<Watcher> asked = new ArrayDeque<>();

  /// Confirmed watches by the server's id.
  private final Map<Long, Watcher> live = new TreeMap<>();

  private @Nullable FlowControlledWatch stream;

  WatchSession(Invocation invocation) {
    this.invocation = invocation;
    this.console = invocation.console();
    this.interactive = invocation.flags().on("interactive");
  }

  /// Submits an input from any thread. Blocks while the queue is full.
  void offer(Input input) {
    inputRoom.acquireUninterruptibly();
    signals.add(input);
  }

  /// Runs until it fails.
  void run() throws ClientFailure, IOException {
    while (true) {
      console.output().flush();
      console.errors().flush();
      switch (take()) {
        case Input input -> {
          inputRoom.release();
          handle(input);
        }
        case Signal.FromStream(Delivery.Received(var from, var response)) -> {
          if (from.equals(stream)) {
            handle(response);
            from.requestNext();
          }
        }
        case Signal.FromStream(Delivery.Closed(var from, var status)) -> {
          if (from.equals(stream)) {
            handleBroken(status);
          }
        }
      }
    }
  }

  private Signal take() throws ClientFailure {
    try {
      return signals.take();
    } catch (InterruptedException e) {
      throw ClientFailure.interrupted();
    }
  }

  private void handle(Input input) throws ClientFailure, IOException {
    switch (input) {
      case Input.Start(Watcher watcher) -> {
        // Opening the stream creates all unconfirmed watches, including this one.
        asked.add(watcher);
        if (stream == null) {
          open();
        } else {
          stream.create(watcher.resumed());
        }
      }
      case Input.Progress _ -> (stream == null ? open() : stream).requestProgress();
      case Input.Invalid(String text) -> console.errors().line(text);
      case Input.End(ClientFailure failure) -> throw failure;
    }
  }

  /// Opens a stream at the current endpoint and resumes every watch.
  private FlowControlledWatch open() throws ClientFailure, ConsoleOutput.Closed {
    var confirmed = new ArrayList<>(live.values());
    live.clear();
    confirmed.reversed().forEach(asked::addFirst);
    var opened =
        FlowControlledWatch.open(
            invocation.client().stream(),
            delivery -> signals.offer(new Signal.FromStream(delivery)));
    stream = opened;
    asked.forEach(watcher -> opened.create(watcher.resumed()));
    return opened;
  }

  private void handleBroken(Status status) throws ClientFailure, IOException {
    if (status.getCode() != Status.Code.UNAVAILABLE && status.getCode() != Status.Code.INTERNAL) {
      console.errors().line("watch was canceled (" + RpcErrors.text(status) + ")");
      throw ClientFailure.of(ExitStatus.INTERRUPTED, "watch is canceled by the server");
    }
    LockSupport.parkNanos(RECONNECT_PAUSE.toNanos());
    invocation.client().next();
    open();
  }

  private void handle(WatchResponse response) throws ClientFailure, IOException {
    if (response.getCreated()) {
      handleCreated(response);
      return;
    }
    if (response.getCanceled() || response.getCompactRevision() != 0) {
      live.remove(response.getWatchId());
      handleCanceled(response);
      return;
    }
    if (response.getEventsCount() == 0) {
      console.output().line("progress notify: " + response.getHeader().getRevision());
      invocation.print(new Printout.KeyValues(response));
      return;
    }
    Watcher watcher = live.get(response.getWatchId());
    if (watcher == null) {
      return;
    }
    invocation.print(new Printout.KeyValues(response));
    for (Event event : response.getEventsList()) {
      watcher.nextRevision = event.getKv().getModRevision() + 1;
      if (!watcher.command.isEmpty()) {
        WatchExec.run(watcher.command, response.getHeader().getRevision(), event, console);
      }
    }
  }

  private void handleCreated(WatchResponse response) throws ClientFailure, IOException {
    Watcher watcher = asked.poll();
    if (watcher == null) {
      throw ClientFailure.error("the server created a watch that was not requested");
    }
    if (response.getCanceled()) {
      if (invocation.client().maybeLogInAgain(ErrorType.ofReason(response.getCancelReason()))) {
        asked.addFirst(watcher);
        Objects.requireNonNull(stream).cancel();
        handleBroken(Status.UNAVAILABLE);
      } else {
        handleCanceled(response);
      }
      return;
    }
    if (watcher.nextRevision == 0) {
      watcher.nextRevision = response.getHeader().getRevision() + 1;
    }
    live.put(response.getWatchId(), watcher);
  }

  private void handleCanceled(WatchResponse response) throws ClientFailure, ConsoleOutput.Closed {
    console.errors().line("watch was canceled (" + reason(response) + ")");
    invocation.print(
        new Printout.KeyValues(response.toBuilder().setCanceled(true).setCreated(false).build()));
    if (!interactive) {
      throw ClientFailure.of(ExitStatus.INTERRUPTED, "watch is canceled by the server");
    }
  }

  private static String reason(WatchResponse response) {
    if (response.getCompactRevision() != 0 && response.getCancelReason().isEmpty()) {
      return RpcErrors.COMPACTED;
    }
    return response.getCancelReason().isEmpty()
        ? "etcdserver: mvcc: required revision is a future revision"
        : response.getCancelReason();
  }
}
