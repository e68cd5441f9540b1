package io.kvorum.node.proxy.grpc;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.kvorum.node.config.ProxyConfig;
import io.kvorum.node.net.json.JsonObjects;
import io.kvorum.node.proto.etcd.AlarmMember;
import io.kvorum.node.proto.etcd.AlarmRequest;
import io.kvorum.node.proto.etcd.AlarmResponse;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.node.proto.etcd.MaintenanceGrpc;
import io.kvorum.node.proto.etcd.RangeRequest;
import io.kvorum.node.proto.etcd.WatchCreateRequest;
import io.kvorum.node.proto.etcd.WatchGrpc;
import io.kvorum.node.proto.etcd.WatchRequest;
import io.kvorum.node.transport.http.HttpAnswer;
import io.kvorum.node.transport.http.HttpCall;
import io.kvorum.node.transport.http.HttpHandler;
import io.kvorum.node.transport.metrics.MetricsText;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/// The proxy's HTTP endpoints. `/health`, `/metrics` and `/version` report on the members;
/// `/proxy/health` and `/proxy/metrics` report on the proxy.
final class ProxyHttpHandler implements HttpHandler {

  /// The timeout of a health check against the members.
  private static final long TIMEOUT_SECONDS = 5;

  private static final ByteString KEY = ByteString.copyFromUtf8("health");

  private final Channel channel;
  private final UpstreamHttpClient members;
  private final MetricsText metrics;

  /// By path. Callers share a page that is on its way, so their number causes no more work.
  private final Map<String, CompletableFuture<HttpAnswer>> pending = new ConcurrentHashMap<>();

  ProxyHttpHandler(Upstream upstream, ProxyConfig.Dialling dialling, MetricsText metrics) {
    this.channel = upstream.channel();
    this.members =
        new UpstreamHttpClient(upstream.members()::endpoints, upstream.isSecure(), dialling);
    this.metrics = metrics;
  }

  @Override
  public CompletableFuture<HttpAnswer> answer(HttpCall call) {
    return switch (call.path()) {
      case "/health" -> onlyGet(call, this::health);
      case "/proxy/health" -> onlyGet(call, this::proxyHealth);
      case "/metrics", "/version" -> onlyGet(call, () -> members.fetch(call.path()));
      case "/proxy/metrics" -> onlyGet(call, metrics::scrape);
      case String _ -> CompletableFuture.completedFuture(HttpAnswer.notFound());
    };
  }

  private CompletableFuture<HttpAnswer> onlyGet(
      HttpCall call, Supplier<CompletableFuture<HttpAnswer>> answer) {
    return call.method().equals("GET")
        ? pending.compute(
            call.path(), (_, last) -> last == null || last.isDone() ? answer.get() : last)
        : CompletableFuture.completedFuture(HttpAnswer.methodNotAllowed("GET"));
  }

  private CompletableFuture<HttpAnswer> health() {
    return read().thenCompose(_ -> alarm()).handle(ProxyHttpHandler::rendered);
  }

  private CompletableFuture<HttpAnswer> proxyHealth() {
    return read()
        .thenCompose(_ -> alarm())
        .thenCompose(alarm -> watch().thenApply(_ -> alarm))
        .handle(ProxyHttpHandler::rendered);
  }

  /// @param alarm empty if there is none
  private static HttpAnswer rendered(String alarm, Throwable failure) {
    if (failure == null && alarm.isEmpty()) {
      return HttpAnswer.ok(HttpAnswer.TEXT, healthJson(true, ""));
    }
    Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
    String reason =
        cause == null
            ? alarm
            : cause instanceof StatusRuntimeException rejected
                ? "RANGE ERROR:" + rejected.getStatus().getDescription()
                : String.valueOf(cause.getMessage());
    return HttpAnswer.of(503, HttpAnswer.TEXT, ByteString.copyFromUtf8(healthJson(false, reason)));
  }

  private static String healthJson(boolean isHealthy, String reason) {
    return JsonObjects.write(json -> {
      json.writeStringField("health", Boolean.toString(isHealthy));
      json.writeStringField("reason", reason);
    });
  }

  /// Reads as a client would. An auth error counts as healthy, because the cluster has answered.
  private CompletableFuture<Void> read() {
    return first(
            KVGrpc.getRangeMethod(),
            RangeRequest.newBuilder().setKey(KEY).setKeysOnly(true).setLimit(1).build())
        .handle((_, failure) -> {
          if (failure instanceof StatusRuntimeException status && !isRejected(status)) {
            throw status;
          }
          return null;
        });
  }

  /// Returns an active alarm, or the empty string if there is none or the call fails.
  private CompletableFuture<String> alarm() {
    return first(MaintenanceGrpc.getAlarmMethod(), AlarmRequest.getDefaultInstance())
        .handle((AlarmResponse answer, Throwable failure) -> {
          if (failure != null) {
            return "";
          }
          for (AlarmMember alarm : answer.getAlarmsList()) {
            return "ALARM " + alarm.getAlarm();
          }
          return "";
        });
  }

  private CompletableFuture<Void> watch() {
    WatchCreateRequest created = WatchCreateRequest.newBuilder().setKey(KEY).build();
    return first(
            WatchGrpc.getWatchMethod(), WatchRequest.newBuilder().setCreateRequest(created).build())
        .thenApply(_ -> null);
  }

  private static boolean isRejected(StatusRuntimeException failure) {
    return switch (failure.getStatus().getCode()) {
      case PERMISSION_DENIED, UNAUTHENTICATED, INVALID_ARGUMENT -> true;
      default -> false;
    };
  }

  /// Returns the first response to a request, without waiting for more.
  private <Q, S> CompletableFuture<S> first(MethodDescriptor<Q, S> method, Q request) {
    var answer = new CompletableFuture<S>();
    ClientCall<Q, S> call =
        channel.newCall(
            method, CallOptions.DEFAULT.withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS));
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onMessage(S message) {
            answer.complete(message);
            if (method.getType() == MethodDescriptor.MethodType.BIDI_STREAMING) {
              call.cancel("it was answered", null);
            }
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            answer.completeExceptionally(status.asRuntimeException());
          }
        },
        new Metadata());
    call.request(2);
    call.sendMessage(request);
    if (method.getType() == MethodDescriptor.MethodType.UNARY) {
      call.halfClose();
    }
    return answer;
  }
}
