package io.kvorum.node.client.identity;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.kvorum.node.net.dns.Hosts;
import io.kvorum.node.proto.etcd.ClusterGrpc;
import io.kvorum.node.proto.etcd.MaintenanceGrpc;
import io.kvorum.node.proto.etcd.Member;
import io.kvorum.node.proto.etcd.MemberListRequest;
import io.kvorum.node.proto.etcd.ResponseHeader;
import io.kvorum.node.proto.etcd.StatusRequest;
import io.kvorum.node.proto.etcd.WatchCreateRequest;
import io.kvorum.node.proto.etcd.WatchGrpc;
import io.kvorum.node.proto.etcd.WatchRequest;
import java.net.URI;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Asks a server who it is, without a login: a stranger must not get the password.
///
/// A Kvorum member always answers the first question. etcd lists its members only to users, but
/// puts its IDs into the response that rejects a watch. Its learners serve only Status.
final class IdentityProbe {

  /// With this header, a Kvorum member answers MemberList with only itself, and to anybody.
  private static final Metadata.Key<String> ONLY_ITSELF =
      Metadata.Key.of("kvorum-identity", Metadata.ASCII_STRING_MARSHALLER);

  private static final long TIMEOUT_SECONDS = 10;

  /// Its range is empty, so no server creates it.
  private static final WatchRequest INVALID_WATCH =
      WatchRequest.newBuilder()
          .setCreateRequest(
              WatchCreateRequest.newBuilder()
                  .setKey(ByteString.copyFromUtf8("b"))
                  .setRangeEnd(ByteString.copyFromUtf8("a")))
          .build();

  private static final Set<Status.Code> DENIED =
      Set.of(
          Status.Code.INVALID_ARGUMENT, Status.Code.UNAUTHENTICATED, Status.Code.PERMISSION_DENIED);

  /// The server may answer later.
  private static final Set<Status.Code> TEMPORARY =
      Set.of(
          Status.Code.UNAVAILABLE,
          Status.Code.DEADLINE_EXCEEDED,
          Status.Code.CANCELLED,
          Status.Code.INTERNAL,
          Status.Code.RESOURCE_EXHAUSTED);

  private final Channel connection;
  private final CallOptions options =
      CallOptions.DEFAULT.withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS);

  private IdentityProbe(Channel connection) {
    this.connection = connection;
  }

  /// The result is [Identity#UNKNOWN] if the server rejects all questions.
  static CompletableFuture<Identity> ask(Channel connection) {
    var probe = new IdentityProbe(connection);
    return probe
        .byMemberList()
        .exceptionallyCompose(
            e -> is(DENIED, e) ? probe.byWatch() : CompletableFuture.failedFuture(e))
        .exceptionallyCompose(_ -> probe.byStatus())
        .exceptionallyCompose(e ->
            is(TEMPORARY, e)
                ? CompletableFuture.failedFuture(e)
                : CompletableFuture.completedFuture(Identity.UNKNOWN));
  }

  private static boolean is(Set<Status.Code> codes, Throwable failure) {
    return codes.contains(Status.fromThrowable(failure).getCode());
  }

  private CompletableFuture<Identity> byMemberList() {
    return firstResponse(ClusterGrpc.getMemberListMethod(), MemberListRequest.getDefaultInstance())
        .thenApply(list -> identity(list.getHeader(), list.getMembersList()));
  }

  private CompletableFuture<Identity> byWatch() {
    return firstResponse(WatchGrpc.getWatchMethod(), INVALID_WATCH)
        .thenApply(rejection -> identity(rejection.getHeader(), List.of()));
  }

  private CompletableFuture<Identity> byStatus() {
    return firstResponse(MaintenanceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance())
        .thenApply(status -> identity(status.getHeader(), List.of()));
  }

  private static Identity identity(ResponseHeader header, List<Member> members) {
    return new Identity(
        header.getClusterId(),
        header.getMemberId(),
        members.stream()
            .filter(member -> member.getID() == header.getMemberId())
            .flatMap(own ->
                Stream.concat(own.getClientURLsList().stream(), own.getPeerURLsList().stream()))
            .flatMap(IdentityProbe::host)
            .collect(Collectors.toSet()));
  }

  private static Stream<String> host(String url) {
    try {
      return Stream.of(Hosts.place(URI.create(url)).getHostString().toLowerCase(Locale.ROOT));
    } catch (IllegalArgumentException _) {
      // A unix socket has none.
      return Stream.empty();
    }
  }

  private <Q, R> CompletableFuture<R> firstResponse(MethodDescriptor<Q, R> method, Q request) {
    var response = new CompletableFuture<R>();
    boolean isUnary = method.getType() == MethodDescriptor.MethodType.UNARY;
    // A call ends with the context in which it began. So this one must not have that of the
    // client's call, and the health check that follows the answer must not have this one.
    Context.CancellableContext context = Context.ROOT.withCancellation();
    var listener =
        new ClientCall.Listener<R>() {
          @Override
          public void onMessage(R message) {
            Context.ROOT.run(() -> response.complete(message));
            if (!isUnary) {
              context.close();
            }
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            Context.ROOT.run(() -> response.completeExceptionally(status.asException()));
            context.close();
          }
        };
    var headers = new Metadata();
    headers.put(ONLY_ITSELF, "?");
    context.run(() -> {
      ClientCall<Q, R> call = connection.newCall(method, options);
      call.start(listener, headers);
      call.request(2);
      call.sendMessage(request);
      if (isUnary) {
        call.halfClose();
      }
    });
    return response;
  }
}
