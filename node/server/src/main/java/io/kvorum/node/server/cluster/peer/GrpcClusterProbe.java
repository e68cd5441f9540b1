package io.kvorum.node.server.cluster.peer;

import io.grpc.Deadline;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.kvorum.node.net.limits.CpuLimit;
import io.kvorum.node.proto.peer.DescribeRequest;
import io.kvorum.node.proto.peer.PeerGrpc;
import io.kvorum.node.transport.tls.PeerTls;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.nio.NioIoHandler;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;

/// A [ClusterProbe] that calls the peer port. A CPU limit stretches its deadline.
public final class GrpcClusterProbe implements ClusterProbe {
  private static final long CLOSE_MILLIS = CpuLimit.OF_PROCESS.stretch(1_000);

  @Override
  public Answer ask(
      List<URI> peerUrls, Optional<PeerTls> tls, long deadlineMillis, Predicate<Answer> isWanted) {
    var loops =
        new MultiThreadIoEventLoopGroup(
            1, Epoll.isAvailable() ? EpollIoHandler.newFactory() : NioIoHandler.newFactory());
    var round =
        new Round(
            new PeerChannels(loops, Runnable::run, tls),
            Deadline.after(CpuLimit.OF_PROCESS.stretch(deadlineMillis), TimeUnit.MILLISECONDS));
    try {
      return round.ask(peerUrls, isWanted);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      return new Answer.Silent(List.of("interrupted"), false, false);
    } finally {
      round.opened.forEach(GrpcClusterProbe::close);
      var _ = loops.shutdownGracefully(0, 1, TimeUnit.SECONDS);
    }
  }

  /// The result of one lookup or one call. Each has one by the deadline.
  private sealed interface Result {
    record Resolved(List<PeerAddress> addresses) implements Result {}

    record Answered(Answer answer) implements Result {}

    record Failed(URI url, Status why) implements Result {}
  }

  /// One question to all addresses. Only `results` is used by other threads.
  private static final class Round {
    private final PeerChannels channels;
    private final Deadline deadline;
    private final List<ManagedChannel> opened = new ArrayList<>();
    private final BlockingQueue<Result> results = new LinkedBlockingQueue<>();

    Round(PeerChannels channels, Deadline deadline) {
      this.channels = channels;
      this.deadline = deadline;
    }

    Answer ask(List<URI> urls, Predicate<Answer> isWanted) throws InterruptedException {
      urls.forEach(this::lookUp);
      Answer stranger = null;
      var failures = new ArrayList<Result.Failed>();
      for (int done = 0; done < urls.size() + opened.size(); done++) {
        switch (results.take()) {
          case Result.Resolved(List<PeerAddress> addresses) -> addresses.forEach(this::call);
          case Result.Answered(Answer answer) when isWanted.test(answer) -> {
            return answer;
          }
          case Result.Answered(Answer answer) -> stranger = answer;
          case Result.Failed failed -> failures.add(failed);
        }
      }
      return stranger != null ? stranger : silence(failures);
    }

    private void lookUp(URI url) {
      var _ =
          PeerAddress.lookUp(url)
              .orTimeout(deadline.timeRemaining(TimeUnit.NANOSECONDS), TimeUnit.NANOSECONDS)
              .whenComplete((addresses, failure) ->
                  results.add(
                      addresses != null
                          ? new Result.Resolved(addresses)
                          : new Result.Failed(url, lookupStatus(failure))));
    }

    private static Status lookupStatus(Throwable failure) {
      return failure instanceof TimeoutException
          ? Status.DEADLINE_EXCEEDED.withDescription("DNS does not answer")
          : Status.UNAVAILABLE.withDescription(failure.getMessage());
    }

    private void call(PeerAddress address) {
      ManagedChannel channel = channels.open(address);
      opened.add(channel);
      Thread.ofVirtual().name("describe").start(() -> results.add(describe(address, channel)));
    }

    private Result describe(PeerAddress address, ManagedChannel channel) {
      try {
        var description =
            PeerGrpc.newBlockingStub(channel)
                .withDeadline(deadline)
                .describe(DescribeRequest.getDefaultInstance());
        return new Result.Answered(
            new Answer.Known(address.url(), ClusterDescriptionCodec.view(description)));
      } catch (RuntimeException failed) {
        return PeerHeaders.readBootstrapping(Status.trailersFromThrowable(failed))
            .<Result>map(Result.Answered::new)
            .orElseGet(() -> new Result.Failed(address.url(), Status.fromThrowable(failed)));
      }
    }
  }

  private static Answer silence(List<Result.Failed> failures) {
    return new Answer.Silent(
        failures.stream().map(failed -> failed.url() + ": " + failed.why()).sorted().toList(),
        failures.stream().allMatch(failed -> PeerChannels.isRefused(failed.why())),
        failures.stream()
            .anyMatch(failed -> failed.why().getCode() == Status.Code.DEADLINE_EXCEEDED));
  }

  /// Waits for the channel to terminate. Its event loops close next, and it would log errors.
  private static void close(ManagedChannel channel) {
    try {
      channel.shutdownNow().awaitTermination(CLOSE_MILLIS, TimeUnit.MILLISECONDS);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
