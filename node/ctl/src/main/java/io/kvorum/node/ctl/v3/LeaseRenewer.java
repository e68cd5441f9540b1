package io.kvorum.node.ctl.v3;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.kvorum.node.cli.command.Invocation;
import io.kvorum.node.cli.terminal.ConsoleOutput;
import io.kvorum.node.client.ErrorType;
import io.kvorum.node.client.RpcErrors;
import io.kvorum.node.client.cluster.Client;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.client.compat.ExitStatus;
import io.kvorum.node.proto.etcd.LeaseGrpc;
import io.kvorum.node.proto.etcd.LeaseKeepAliveRequest;
import io.kvorum.node.proto.etcd.LeaseKeepAliveResponse;
import java.time.Duration;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/// Renews one lease at a third of its TTL until it expires or is revoked, with endpoint failover.
final class LeaseRenewer {

  /// A small queue is enough, because only one request is in flight.
  private static final int UNREAD_MAX = 8;

  private static final Duration RECONNECT_PAUSE = Duration.ofMillis(500);

  /// An event of the keep-alive stream.
  private sealed interface Signal {
    record Renewed(LeaseKeepAliveResponse response) implements Signal {}

    record Ended(Status status) implements Signal {}
  }

  private final Invocation invocation;
  private final Client client;
  private final long id;
  private final BlockingQueue<Signal> signals = new ArrayBlockingQueue<>(UNREAD_MAX);

  /// @param client the client that sends the renewals
  LeaseRenewer(Invocation invocation, Client client, long id) {
    this.invocation = invocation;
    this.client = client;
    this.id = id;
  }

  void run() throws ClientFailure, ConsoleOutput.Closed {
    if (invocation.flags().on("once")) {
      LeaseKeepAliveResponse response = once();
      if (response.getTTL() <= 0) {
        throw ClientFailure.of(ExitStatus.BAD_CONNECTION, "etcdserver: requested lease not found");
      }
      print(response);
      return;
    }
    @Nullable LeaseKeepAliveResponse response = renewForever();
    while (response == null) {
      LockSupport.parkNanos(RECONNECT_PAUSE.toNanos());
      client.next();
      response = renewForever();
    }
    if (invocation.plain()) {
      invocation.println("lease %016x expired or revoked.".formatted(id));
    }
  }

  /// Renews the lease once, within the command timeout.
  LeaseKeepAliveResponse once() throws ClientFailure, ConsoleOutput.Closed {
    long end = System.nanoTime() + invocation.settings().commandTimeout().toNanos();
    Status last = Status.DEADLINE_EXCEEDED;
    while (System.nanoTime() < end) {
      signals.clear();
      StreamObserver<LeaseKeepAliveRequest> requests = open(client);
      requests.onNext(LeaseKeepAliveRequest.newBuilder().setID(id).build());
      Signal signal = await(end - System.nanoTime());
      switch (signal) {
        case Signal.Renewed renewed -> {
          requests.onCompleted();
          return renewed.response();
        }
        case Signal.Ended ended -> {
          last = ended.status();
          if (last.getCode() != Status.Code.UNAVAILABLE
              && !client.maybeLogInAgain(ErrorType.of(last))) {
            throw ClientFailure.of(ExitStatus.BAD_CONNECTION, RpcErrors.text(last));
          }
          client.next();
        }
      }
    }
    if (last.getCode() == Status.Code.UNAVAILABLE) {
      invocation.printError(
          "endpoint " + client.endpoint().text() + ": " + RpcErrors.connectionText(last));
    }
    throw ClientFailure.of(ExitStatus.BAD_CONNECTION, "context deadline exceeded");
  }

  /// Renews until the lease is gone, and returns the last response. Returns null if the stream
  /// breaks.
  private @Nullable LeaseKeepAliveResponse renewForever()
      throws ClientFailure, ConsoleOutput.Closed {
    signals.clear();
    StreamObserver<LeaseKeepAliveRequest> requests = open(client);
    while (true) {
      requests.onNext(LeaseKeepAliveRequest.newBuilder().setID(id).build());
      switch (await(Long.MAX_VALUE)) {
        case Signal.Ended ended -> {
          if (!retriable(ended.status()) && !client.maybeLogInAgain(ErrorType.of(ended.status()))) {
            throw ClientFailure.error(RpcErrors.text(ended.status()));
          }
          return null;
        }
        case Signal.Renewed renewed -> {
          LeaseKeepAliveResponse response = renewed.response();
          if (response.getTTL() <= 0) {
            requests.onCompleted();
            return response;
          }
          print(response);
          invocation.console().output().flush();
          LockSupport.parkNanos(Duration.ofSeconds(response.getTTL()).toNanos() / 3);
        }
      }
    }
  }

  private void print(LeaseKeepAliveResponse lease) throws ClientFailure, ConsoleOutput.Closed {
    invocation.print(
        lease, "lease %016x keepalived with TTL(%d)".formatted(lease.getID(), lease.getTTL()));
  }

  private static boolean retriable(Status status) {
    return status.getCode() == Status.Code.UNAVAILABLE || status.getCode() == Status.Code.INTERNAL;
  }

  private StreamObserver<LeaseKeepAliveRequest> open(Client client) {
    return LeaseGrpc.newStub(client.stream())
        .leaseKeepAlive(
            new StreamObserver<>() {
              @Override
              public void onNext(LeaseKeepAliveResponse response) {
                signal(new Signal.Renewed(response));
              }

              @Override
              public void onError(Throwable error) {
                signal(new Signal.Ended(Status.fromThrowable(error)));
              }

              @Override
              public void onCompleted() {
                signal(new Signal.Ended(Status.UNAVAILABLE));
              }
            });
  }

  private void signal(Signal signal) {
    if (!signals.offer(signal)) {
      throw new IllegalStateException("more answers than requests on a keep-alive stream");
    }
  }

  private Signal await(long nanos) throws ClientFailure {
    try {
      Signal signal = signals.poll(nanos, TimeUnit.NANOSECONDS);
      return signal == null ? new Signal.Ended(Status.UNAVAILABLE) : signal;
    } catch (InterruptedException e) {
      throw ClientFailure.interrupted();
    }
  }
}
