package io.kvorum.bench.workloads;

import static io.kvorum.bench.workloads.Dimension.CLIENTS;
import static io.kvorum.bench.workloads.Dimension.CONNECTIONS;
import static io.kvorum.bench.workloads.Dimension.DELAY;
import static io.kvorum.bench.workloads.Dimension.MBITS;

import io.grpc.CallOptions;
import io.grpc.Deadline;
import io.grpc.MethodDescriptor;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import io.kvorum.bench.load.Connections;
import io.kvorum.bench.load.Receiver;
import io.kvorum.node.client.ClientEndpoint;
import io.kvorum.testkit.LinkProxy;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// The calls of one run of a workload. It counts the answers that are due, and sums their digests.
/// The first error, or the deadline, fails the run.
final class Calls implements AutoCloseable {

  /// gRPC's default, which most clients outside Go keep.
  private static final int STREAM_MESSAGE_BYTES = 4 << 20;

  private final Workload workload;
  private final ClientEndpoint member;
  private final CallOptions options;
  private final Deadline deadline;
  private final Deque<Runnable> closers = new ArrayDeque<>();
  private Connections connections;
  private long due;
  private long digest;
  private @Nullable Throwable failure;

  Calls(Workload workload, ClientEndpoint member, Duration timeout) {
    this.workload = workload;
    this.member = member;
    deadline = Deadline.after(timeout.toNanos(), TimeUnit.NANOSECONDS);
    options = CallOptions.DEFAULT.withMaxInboundMessageSize(Integer.MAX_VALUE);
    connections = connect(member);
  }

  private Connections connect(ClientEndpoint endpoint) {
    Connections opened = new Connections(List.of(endpoint), workload.get(CONNECTIONS)).open();
    closers.push(opened::close);
    return opened;
  }

  void useSlowLink() {
    var link =
        LinkProxy.to(
            member.host(),
            member.port(),
            Duration.ofMillis(workload.get(DELAY)),
            workload.get(MBITS) * 125_000L);
    closers.push(link::close);
    connections = connect(new ClientEndpoint(member.host(), link.port()));
  }

  <Q, R> CompletableFuture<R> call(int turn, MethodDescriptor<Q, R> method, Q request) {
    var answer = new CompletableFuture<R>();
    ClientCalls.asyncUnaryCall(
        connections.channel(turn).newCall(method, options),
        request,
        new Receiver<>(answer::complete, this::fail));
    return answer;
  }

  /// Makes one call and waits for its answer.
  <Q, R> R ask(MethodDescriptor<Q, R> method, Q request) {
    return ClientCalls.blockingUnaryCall(
        connections.channel(0), method, options.withDeadline(deadline), request);
  }

  /// Lets the workload's clients take that many turns, and waits for them. A turn yields a digest.
  void repeat(int turns, IntFunction<CompletableFuture<Long>> turn) {
    var next = new AtomicInteger();
    for (int client = 0; client < Math.min(turns, workload.get(CLIENTS)); client++) {
      connections.loop().execute(() -> takeTurn(next, turns, turn));
    }
    await(turns);
  }

  private void takeTurn(AtomicInteger next, int turns, IntFunction<CompletableFuture<Long>> turn) {
    int number = next.getAndIncrement();
    if (number < turns) {
      var _ =
          turn.apply(number)
              .thenAccept(hash -> {
                answered(1, hash);
                takeTurn(next, turns, turn);
              });
    }
  }

  /// Opens a stream on each connection.
  <Q, R> List<StreamObserver<Q>> streams(MethodDescriptor<Q, R> method, Consumer<R> receiver) {
    CallOptions limited = options.withMaxInboundMessageSize(STREAM_MESSAGE_BYTES);
    return IntStream.range(0, workload.get(CONNECTIONS))
        .mapToObj(i ->
            ClientCalls.asyncBidiStreamingCall(
                connections.channel(i).newCall(method, limited),
                new Receiver<>(receiver, this::fail)))
        .toList();
  }

  synchronized void answered(int count, long hash) {
    digest += hash;
    due -= count;
    if (due <= 0) {
      notifyAll();
    }
  }

  synchronized void fail(Throwable error) {
    failure = failure == null ? error : failure;
    notifyAll();
  }

  /// Adds answers that the next wait includes.
  synchronized void expect(long answers) {
    due += answers;
  }

  /// Waits for that many more answers, of which some may have come already.
  synchronized void await(long answers) {
    due += answers;
    try {
      while (due > 0 && failure == null && !deadline.isExpired()) {
        TimeUnit.NANOSECONDS.timedWait(this, deadline.timeRemaining(TimeUnit.NANOSECONDS));
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      fail(e);
    }
    if (failure != null) {
      throw new IllegalStateException(failure.getMessage(), failure);
    } else if (due > 0) {
      throw new IllegalStateException(due + " answers were missing at the deadline");
    }
  }

  /// The digest of all answers so far.
  synchronized long digest() {
    return digest;
  }

  @Override
  public void close() {
    closers.forEach(Runnable::run);
  }
}
