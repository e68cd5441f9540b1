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
import io.kvorum.node.server.cluster.peer.PeerHeaders.Caller;
import io.kvorum.node.server.cluster.peer.PeerHeaders.IncompatibleHeaders;
import io.kvorum.node.server.cluster.peer.PeerHeaders.Rejection;
import io.kvorum.node.server.cluster.peer.PeerHeaders.Sender;
import io.kvorum.node.server.status.IncompatiblePeer;
import io.kvorum.node.transport.logging.RateLimitedLog;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Predicate;
import org.slf4j.LoggerFactory;

/// Admits a peer call only if it comes from this cluster and its history, is addressed to this
/// member, speaks its protocol, and has a valid certificate.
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
  private final BiConsumer<Caller, Optional<String>> onCall;
  private final RateLimitedLog rejections =
      new RateLimitedLog(LoggerFactory.getLogger(PeerInterceptor.class));
  private final RateLimitedLog unreadable =
      new RateLimitedLog(LoggerFactory.getLogger(PeerInterceptor.class));

  /// @param removed whether a member was removed from the cluster, as far as this one knows
  /// @param known whether a member belongs to the cluster, or may do so
  /// @param conflict why the sender is of another history, if it is
  /// @param onCall learns who calls this member, and why the two cannot work together, if so
  PeerInterceptor(
      long clusterId,
      MemberId self,
      Predicate<MemberId> removed,
      Predicate<MemberId> known,
      Function<Sender, Optional<String>> conflict,
      BooleanSupplier hasLeader,
      BiConsumer<Caller, Optional<String>> onCall) {
    this.clusterId = clusterId;
    this.self = self;
    this.removed = removed;
    this.known = known;
    this.conflict = conflict;
    this.hasLeader = hasLeader;
    this.onCall = onCall;
  }

  @Override
  public <Q, S> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, S> call, Metadata headers, ServerCallHandler<Q, S> next) {
    String distrust = call.getAttributes().get(PeerCertificates.REJECTION);
    if (distrust != null) {
      return rejected(call, Status.UNAUTHENTICATED.withDescription(distrust), new Metadata());
    }
    Caller caller = PeerHeaders.readCaller(headers);
    if (caller == null) {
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
    // These come before the protocol, so that no stranger is taken for an incompatible member.
    if (caller.clusterId() != clusterId) {
      return rejected(
          call,
          caller,
          Rejection.CLUSTER,
          "request cluster ID mismatch: the sender belongs to cluster %x, but the receiver belongs to cluster %x"
              .formatted(caller.clusterId(), clusterId));
    }
    if (!caller.to().equals(self)) {
      return rejected(
          call,
          caller,
          Rejection.RECEIVER,
          "the sender expects member %s at this address, but the receiver is member %s"
              .formatted(caller.to(), self));
    }
    Sender sender;
    try {
      sender = PeerHeaders.read(caller, headers);
    } catch (IncompatibleHeaders incompatible) {
      return rejectedAsIncompatible(call, caller, String.valueOf(incompatible.getMessage()));
    }
    boolean isRemoved = removed.test(sender.from());
    // A removal in another history stops the sender only if both could serve, and never for good.
    Optional<String> found = conflict.apply(sender);
    if (found.isPresent()) {
      boolean supersedes = isRemoved && hasLeader.getAsBoolean();
      return rejected(
          call,
          otherHistory(found.get()),
          PeerHeaders.rejection(supersedes ? Rejection.SUPERSEDED : Rejection.HISTORY));
    }
    if (isRemoved) {
      return rejected(call, caller, Rejection.REMOVED, "the sender was removed from the cluster");
    }
    if (!known.test(sender.from())) {
      rejections.warn(
          "rejected a peer request from "
              + describe(caller, call)
              + ": the cluster has no such member");
      return rejected(call, UNKNOWN_SENDER, new Metadata());
    }
    onCall.accept(caller, PeerHeaders.readIncompatibility(headers));
    return Contexts.interceptCall(
        Context.current().withValue(SENDER, sender), new Named<>(call, caller), headers, next);
  }

  static Status otherHistory(String conflict) {
    return Status.FAILED_PRECONDITION.withDescription(conflict);
  }

  private static String describe(Caller caller, ServerCall<?, ?> call) {
    Object address = call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
    return "member " + caller.from() + " at " + address;
  }

  /// Reports a call that fails because its messages cannot be decoded.
  private final class Named<Q, S> extends SimpleForwardingServerCall<Q, S> {
    private final Caller caller;

    Named(ServerCall<Q, S> call, Caller caller) {
      super(call);
      this.caller = caller;
    }

    @Override
    public void close(Status status, Metadata trailers) {
      boolean isInvalid = status.getCode() == Status.Code.INVALID_ARGUMENT;
      if (isInvalid && isStreamOfAnotherVersion()) {
        onCall.accept(
            caller, Optional.of(PeerCompatibility.unreadable(caller.from(), self, status)));
      } else if (isInvalid || status.getCode() == Status.Code.INTERNAL) {
        unreadable.warn(
            describe(caller, this) + " sent an unreadable message: " + status.getDescription());
      }
      super.close(status, trailers);
    }

    private boolean isStreamOfAnotherVersion() {
      return !caller.version().equals(PeerHeaders.VERSION)
          && getMethodDescriptor()
              .getFullMethodName()
              .equals(PeerGrpc.getDeliverMethod().getFullMethodName());
    }
  }

  /// The description has the remedy too, because 0.1.0 logs it and reads no cause from a trailer.
  private <Q, S> ServerCall.Listener<Q> rejectedAsIncompatible(
      ServerCall<Q, S> call, Caller caller, String cause) {
    onCall.accept(caller, Optional.of(cause));
    String words =
        new IncompatiblePeer(caller.from(), caller.version(), cause)
            .describe(self, PeerHeaders.VERSION);
    return rejected(
        call,
        Status.FAILED_PRECONDITION.withDescription(words + "; " + IncompatiblePeer.REMEDY),
        PeerHeaders.incompatibleCaller(cause));
  }

  private <Q, S> ServerCall.Listener<Q> rejected(
      ServerCall<Q, S> call, Caller caller, Rejection rejection, String reason) {
    // Start scripts take these words of etcd to mean that this member was replaced. So only the
    // receiver logs them, and the sender is not told them.
    String words =
        rejection == Rejection.RECEIVER ? "ignored streaming request; ID mismatch: " : "";
    rejections.warn(
        words + "rejected a peer request from " + describe(caller, call) + ": " + reason);
    return rejected(
        call, Status.FAILED_PRECONDITION.withDescription(reason), PeerHeaders.rejection(rejection));
  }

  private static <Q, S> ServerCall.Listener<Q> rejected(
      ServerCall<Q, S> call, Status status, Metadata trailers) {
    call.close(status, trailers);
    return new ServerCall.Listener<>() {};
  }
}
