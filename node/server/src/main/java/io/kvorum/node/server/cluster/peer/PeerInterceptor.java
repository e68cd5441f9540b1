package io.kvorum.node.server.cluster.peer;

import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.proto.peer.PeerGrpc;
import io.kvorum.node.server.cluster.peer.PeerHeaders.Rejection;
import io.kvorum.node.server.cluster.peer.PeerHeaders.Sender;
import io.kvorum.node.transport.logging.RateLimitedLog;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/// Admits a peer call only if it comes from this cluster and its history, is addressed to this
/// member, and has a valid certificate.
final class PeerInterceptor implements ServerInterceptor {
  /// The same text as in etcd.
  static final Status UNKNOWN_SENDER = Status.NOT_FOUND.withDescription("error sender not found");

  static final Context.Key<Sender> SENDER = Context.key("peer");

  private final long clusterId;
  private final MemberId self;
  private final Predicate<MemberId> removed;
  private final Predicate<MemberId> known;
  private final Function<Sender, Optional<String>> conflict;
  private final BooleanSupplier hasLeader;
  private final RateLimitedLog rejections =
      new RateLimitedLog(LoggerFactory.getLogger(PeerInterceptor.class));
  private final RateLimitedLog unreadable =
      new RateLimitedLog(LoggerFactory.getLogger(PeerInterceptor.class));

  /// @param removed whether a member was removed from the cluster, as far as this one knows
  /// @param known whether a member belongs to the cluster, or may do so
  /// @param conflict why the sender is of another history, if it is
  PeerInterceptor(
      long clusterId,
      MemberId self,
      Predicate<MemberId> removed,
      Predicate<MemberId> known,
      Function<Sender, Optional<String>> conflict,
      BooleanSupplier hasLeader) {
    this.clusterId = clusterId;
    this.self = self;
    this.removed = removed;
    this.known = known;
    this.conflict = conflict;
    this.hasLeader = hasLeader;
  }

  @Override
  public <Q, S> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, S> call, Metadata headers, ServerCallHandler<Q, S> next) {
    String distrust = call.getAttributes().get(PeerCertificates.REJECTION);
    if (distrust != null) {
      return rejected(call, Status.UNAUTHENTICATED.withDescription(distrust), new Metadata());
    }
    Sender sender = PeerHeaders.read(headers);
    if (sender == null) {
      boolean open =
          call.getMethodDescriptor()
              .getFullMethodName()
              .equals(PeerGrpc.getDescribeMethod().getFullMethodName());
      return open
          ? next.startCall(call, headers)
          : rejected(
              call,
              Status.UNAUTHENTICATED.withDescription("the sender is not a member"),
              new Metadata());
    }
    Rejection rejection = rejection(sender);
    // A removal in another history stops the sender only if both could serve, and never for good.
    if (rejection == null || rejection == Rejection.REMOVED) {
      Optional<String> found = conflict.apply(sender);
      if (found.isPresent()) {
        boolean supersedes = rejection == Rejection.REMOVED && hasLeader.getAsBoolean();
        return rejected(
            call,
            otherHistory(found.get()),
            PeerHeaders.rejection(supersedes ? Rejection.SUPERSEDED : Rejection.HISTORY));
      }
    }
    if (rejection != null) {
      String reason = reason(rejection, sender);
      // Start scripts take these words of etcd to mean that this member was replaced. So only the
      // receiver logs them, and the sender is not told them.
      String words =
          rejection == Rejection.RECEIVER ? "ignored streaming request; ID mismatch: " : "";
      rejections.warn(
          words + "rejected a peer request from " + caller(sender, call) + ": " + reason);
      return rejected(
          call,
          Status.FAILED_PRECONDITION.withDescription(reason),
          PeerHeaders.rejection(rejection));
    }
    if (!known.test(sender.from())) {
      rejections.warn(
          "rejected a peer request from "
              + caller(sender, call)
              + ": the cluster has no such member");
      return rejected(call, UNKNOWN_SENDER, new Metadata());
    }
    return Contexts.interceptCall(
        Context.current().withValue(SENDER, sender), new Named<>(call, sender), headers, next);
  }

  static Status otherHistory(String conflict) {
    return Status.FAILED_PRECONDITION.withDescription(conflict);
  }

  private static String caller(Sender sender, ServerCall<?, ?> call) {
    Object address = call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
    return "member " + sender.from() + " at " + address;
  }

  /// Logs a call that fails because its messages cannot be decoded.
  private final class Named<Q, S> extends SimpleForwardingServerCall<Q, S> {
    private final Sender sender;

    Named(ServerCall<Q, S> call, Sender sender) {
      super(call);
      this.sender = sender;
    }

    @Override
    public void close(Status status, Metadata trailers) {
      if (status.getCode() == Status.Code.INVALID_ARGUMENT
          || status.getCode() == Status.Code.INTERNAL) {
        unreadable.warn(
            caller(sender, this) + " sent an unreadable message: " + status.getDescription());
      }
      super.close(status, trailers);
    }
  }

  private @Nullable Rejection rejection(Sender sender) {
    if (sender.protocol() != PeerHeaders.PROTOCOL) {
      return Rejection.PROTOCOL;
    }
    if (sender.clusterId() != clusterId) {
      return Rejection.CLUSTER;
    }
    if (!sender.to().equals(self)) {
      return Rejection.RECEIVER;
    }
    return removed.test(sender.from()) ? Rejection.REMOVED : null;
  }

  private String reason(Rejection rejection, Sender sender) {
    return switch (rejection) {
      case PROTOCOL ->
          "the sender uses peer protocol %d, but the receiver uses %d"
              .formatted(sender.protocol(), PeerHeaders.PROTOCOL);
      case CLUSTER ->
          "request cluster ID mismatch: the sender belongs to cluster %x, but the receiver belongs to cluster %x"
              .formatted(sender.clusterId(), clusterId);
      case RECEIVER ->
          "the sender expects member %s at this address, but the receiver is member %s"
              .formatted(sender.to(), self);
      case HISTORY, SUPERSEDED -> "the sender holds different data";
      case REMOVED -> "the sender was removed from the cluster";
    };
  }

  private static <Q, S> ServerCall.Listener<Q> rejected(
      ServerCall<Q, S> call, Status status, Metadata trailers) {
    call.close(status, trailers);
    return new ServerCall.Listener<>() {};
  }
}
