package io.kvorum.node.server.cluster.peer;

import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.kvorum.node.net.limits.CpuLimit;
import io.kvorum.node.proto.peer.DescribeRequest;
import io.kvorum.node.proto.peer.PeerGrpc;
import io.kvorum.node.transport.tls.PeerTls;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.nio.NioIoHandler;
import java.net.ConnectException;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;

/// A [ClusterProbe] that calls the peer port. A CPU limit stretches its deadline.
public final class GrpcClusterProbe implements ClusterProbe {
  private static final long CLOSE_MILLIS = CpuLimit.OF_PROCESS.stretch(1_000);

  @Override
  public Answer ask(List<URI> peerUrls, Optional<PeerTls> tls, long deadlineMillis) {
    long deadline =
        System.nanoTime()
            + TimeUnit.MILLISECONDS.toNanos(CpuLimit.OF_PROCESS.stretch(deadlineMillis));
    var attempts = new ArrayList<String>();
    var loops =
        new MultiThreadIoEventLoopGroup(
            1, Epoll.isAvailable() ? EpollIoHandler.newFactory() : NioIoHandler.newFactory());
    try {
      var channels = new PeerChannels(loops, Runnable::run, tls);
      Answer stranger = null;
      boolean nobodyListens = true;
      boolean timedOut = false;
      int left = peerUrls.size();
      for (URI url : peerUrls) {
        long share = (deadline - System.nanoTime()) / left--;
        for (Attempt attempt : askAll(channels, url, share)) {
          switch (attempt) {
            case Attempt.Answered(Answer answer) when isFromStranger(answer) -> stranger = answer;
            case Attempt.Answered(Answer answer) -> {
              return answer;
            }
            case Attempt.Failed(Status why, boolean rejected) -> {
              attempts.add(url + ": " + why);
              nobodyListens &= rejected;
              timedOut |= why.getCode() == Status.Code.DEADLINE_EXCEEDED;
            }
          }
        }
      }
      return stranger != null ? stranger : new Answer.Silent(attempts, nobodyListens, timedOut);
    } finally {
      var _ = loops.shutdownGracefully(0, 1, TimeUnit.SECONDS);
    }
  }

  /// Whether the cluster that answered has no member with the URL that was dialled. That is no
  /// proof, because a URL can be spelled in several ways.
  private static boolean isFromStranger(Answer answer) {
    return answer instanceof Answer.Known(URI from, DescribedCluster view)
        && view.members().stream().noneMatch(member -> member.peerUrls().contains(from.toString()));
  }

  /// The result for one address.
  private sealed interface Attempt {
    record Answered(Answer answer) implements Attempt {}

    record Failed(Status why, boolean rejected) implements Attempt {}
  }

  /// Asks the URL's addresses in turn, until one answers that is no stranger.
  private static List<Attempt> askAll(PeerChannels channels, URI url, long nanos) {
    long deadline = System.nanoTime() + nanos;
    List<PeerAddress> addresses;
    try {
      addresses = PeerAddress.lookUp(url).orTimeout(nanos, TimeUnit.NANOSECONDS).join();
    } catch (CompletionException failure) {
      Status why =
          failure.getCause() instanceof UnknownHostException unknown
              ? Status.UNAVAILABLE.withDescription(unknown.getMessage())
              : Status.DEADLINE_EXCEEDED.withDescription("DNS does not answer");
      return List.of(new Attempt.Failed(why, false));
    }
    var attempts = new ArrayList<Attempt>();
    for (PeerAddress address : addresses) {
      long share = (deadline - System.nanoTime()) / (addresses.size() - attempts.size());
      attempts.add(askOne(channels, address, share));
      if (attempts.getLast() instanceof Attempt.Answered(Answer answer)
          && !isFromStranger(answer)) {
        break;
      }
    }
    return attempts;
  }

  private static Attempt askOne(PeerChannels channels, PeerAddress address, long nanos) {
    ManagedChannel channel = channels.open(address);
    try {
      var description =
          PeerGrpc.newBlockingStub(channel)
              .withDeadlineAfter(nanos, TimeUnit.NANOSECONDS)
              .describe(DescribeRequest.getDefaultInstance());
      return new Attempt.Answered(
          new Answer.Known(address.url(), ClusterDescriptionCodec.view(description)));
    } catch (StatusRuntimeException failed) {
      return PeerHeaders.readBootstrapping(failed.getTrailers())
          .<Attempt>map(Attempt.Answered::new)
          .orElseGet(() -> new Attempt.Failed(failed.getStatus(), rejected(failed)));
    } finally {
      close(channel);
    }
  }

  /// Waits for the channel to terminate. Its event loops close next, and it would log errors.
  private static void close(ManagedChannel channel) {
    try {
      channel.shutdownNow().awaitTermination(CLOSE_MILLIS, TimeUnit.MILLISECONDS);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  /// Whether the connection was refused. Packet loss never causes that error.
  private static boolean rejected(Throwable failure) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof ConnectException
          && String.valueOf(cause.getMessage()).contains("refused")) {
        return true;
      }
    }
    return false;
  }
}
