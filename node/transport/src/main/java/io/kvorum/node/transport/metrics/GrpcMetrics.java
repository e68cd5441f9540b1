package io.kvorum.node.transport.metrics;

import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.kvorum.node.transport.limits.Flow;
import io.kvorum.node.transport.logging.Protections;
import io.prometheus.metrics.core.datapoints.DistributionDataPoint;
import io.prometheus.metrics.core.metrics.CounterWithCallback;
import io.prometheus.metrics.core.metrics.Histogram;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Counts gRPC calls by method and outcome. A call costs one map look-up and a few adders; the
/// registry reads the adders when it is scraped.
public final class GrpcMetrics extends ServerStreamTracer.Factory {

  private static final Metadata.Key<String> CLIENT_VERSION =
      Metadata.Key.of("client-api-version", Metadata.ASCII_STRING_MARSHALLER);
  private static final Pattern VERSION = Pattern.compile("[0-9]{1,3}(\\.[0-9]{1,3}){1,2}");
  private static final int MAX_CLIENT_VERSIONS = 50;

  private static final Context.Key<Call> CALL = Context.key("counted call");

  /// The calls that etcd counts as Unknown if the client leaves before the answer.
  private static final Set<String> WRITES =
      Set.of("Put", "DeleteRange", "Txn", "Compact", "LeaseGrant", "LeaseRevoke");

  private static final String[] LABELS = {"grpc_type", "grpc_service", "grpc_method"};
  private static final String[] LABELS_WITH_CODE = {
    "grpc_type", "grpc_service", "grpc_method", "grpc_code"
  };
  private static final double[] SECONDS = {0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10};

  private final Map<String, Method> methods = new ConcurrentHashMap<>();

  /// Calls by type and by the API version that the client reports.
  private final Map<List<String>, LongAdder> clients = new ConcurrentHashMap<>();

  private final LongAdder bytesReceived = new LongAdder();
  private final LongAdder bytesSent = new LongAdder();
  private final @Nullable Histogram handling;
  private final Callers callers;
  private final Protections protections;

  /// @param extensive whether the time of every call is measured
  public GrpcMetrics(PrometheusRegistry registry, boolean extensive, Protections protections) {
    this.protections = protections;
    callers = new Callers(registry);
    handling =
        extensive
            ? Histogram.builder()
                .name("grpc_server_handling_seconds")
                .help("Duration of gRPC calls.")
                .labelNames(LABELS)
                .classicOnly()
                .classicUpperBounds(SECONDS)
                .withoutExemplars()
                .register(registry)
            : null;
    counter(registry, "grpc_server_started_total", "Calls started.", method -> method.started);
    counter(
        registry,
        "grpc_server_msg_received_total",
        "Messages received.",
        method -> method.received);
    counter(registry, "grpc_server_msg_sent_total", "Messages sent.", method -> method.sent);
    CounterWithCallback.builder()
        .name("grpc_server_handled_total")
        .help("Calls completed, by outcome.")
        .labelNames(LABELS_WITH_CODE)
        .callback(callback -> methods.values().forEach(method -> method.handled(callback)))
        .register(registry);
    CounterWithCallback.builder()
        .name("etcd_server_client_requests_total")
        .help("Calls started, by client API version.")
        .labelNames("type", "client_api_version")
        .callback(callback ->
            clients.forEach((labels, count) ->
                callback.call(count.doubleValue(), labels.get(0), labels.get(1))))
        .register(registry);
    total(
        registry,
        "etcd_network_client_grpc_received_bytes_total",
        "Bytes received from clients in gRPC messages.",
        bytesReceived);
    total(
        registry,
        "etcd_network_client_grpc_sent_bytes_total",
        "Bytes sent to clients in gRPC messages.",
        bytesSent);
  }

  /// Registers the methods of these services. Calls to other methods are not counted.
  public void register(List<ServerServiceDefinition> services) {
    for (ServerServiceDefinition service : services) {
      service
          .getMethods()
          .forEach(method -> {
            MethodDescriptor<?, ?> descriptor = method.getMethodDescriptor();
            methods.computeIfAbsent(descriptor.getFullMethodName(), _ -> method(descriptor));
          });
    }
  }

  @Override
  public ServerStreamTracer newServerStreamTracer(String fullMethodName, Metadata headers) {
    Method method = methods.get(fullMethodName);
    if (method == null) {
      return UNKNOWN;
    }
    count(method, headers.get(CLIENT_VERSION));
    return new Call(method);
  }

  /// Attributes the current call to a client. Only the first attribution counts.
  public static void calledBy(Flow client) {
    Call call = CALL.get();
    if (call != null && call.client == null) {
      call.calledBy(client);
    }
  }

  /// Notes how the handler has ended the call that has this context.
  public static void answered(Context context, Status status) {
    Call call = CALL.get(context);
    if (call != null) {
      call.answer = status;
    }
  }

  /// Counts a message that has bypassed gRPC.
  public static void sent(Context context, long bytes) {
    Call call = CALL.get(context);
    if (call != null) {
      call.outboundMessage(0);
      call.outboundWireSize(bytes);
    }
  }

  /// Counts a call by its client's version. Clients control that header, so only a limited number
  /// of well-formed values become labels.
  private void count(Method method, @Nullable String version) {
    String type = method.labels[0].equals("unary") ? "unary" : "stream";
    String given = version == null ? "unknown" : version;
    LongAdder count = clients.get(List.of(type, given));
    if (count == null) {
      boolean isLabel = clients.size() < MAX_CLIENT_VERSIONS && VERSION.matcher(given).matches();
      count =
          clients.computeIfAbsent(List.of(type, isLabel ? given : "unknown"), _ -> new LongAdder());
    }
    count.increment();
  }

  private static final ServerStreamTracer UNKNOWN = new ServerStreamTracer() {};

  private void counter(
      PrometheusRegistry registry, String name, String help, Function<Method, LongAdder> adder) {
    CounterWithCallback.builder()
        .name(name)
        .help(help)
        .labelNames(LABELS)
        .callback(callback ->
            methods
                .values()
                .forEach(method -> callback.call(adder.apply(method).doubleValue(), method.labels)))
        .register(registry);
  }

  private static void total(
      PrometheusRegistry registry, String name, String help, LongAdder adder) {
    CounterWithCallback.builder()
        .name(name)
        .help(help)
        .callback(callback -> callback.call(adder.doubleValue()))
        .register(registry);
  }

  private Method method(MethodDescriptor<?, ?> descriptor) {
    String[] labels = {
      switch (descriptor.getType()) {
        case UNARY, UNKNOWN -> "unary";
        case CLIENT_STREAMING -> "client_stream";
        case SERVER_STREAMING -> "server_stream";
        case BIDI_STREAMING -> "bidi_stream";
      },
      String.valueOf(descriptor.getServiceName()),
      String.valueOf(descriptor.getBareMethodName())
    };
    return new Method(labels, handling == null ? null : handling.labelValues(labels));
  }

  /// The counts of one method.
  private static final class Method {
    private final String[] labels;
    private final @Nullable DistributionDataPoint seconds;
    private final LongAdder started = new LongAdder();
    private final LongAdder received = new LongAdder();
    private final LongAdder sent = new LongAdder();
    private final LongAdder[] handled = new LongAdder[Status.Code.values().length];

    Method(String[] labels, @Nullable DistributionDataPoint seconds) {
      this.labels = labels;
      this.seconds = seconds;
      for (int i = 0; i < handled.length; i++) {
        handled[i] = new LongAdder();
      }
    }

    void handled(CounterWithCallback.Callback callback) {
      for (Status.Code code : Status.Code.values()) {
        long count = handled[code.value()].sum();
        if (count > 0 || code == Status.Code.OK) {
          callback.call((double) count, labels[0], labels[1], labels[2], goName(code));
        }
      }
    }

    /// Returns Go's name for a status code, which dashboards and alerts use.
    private static String goName(Status.Code code) {
      return switch (code) {
        case OK -> "OK";
        case CANCELLED -> "Canceled";
        case UNKNOWN -> "Unknown";
        case INVALID_ARGUMENT -> "InvalidArgument";
        case DEADLINE_EXCEEDED -> "DeadlineExceeded";
        case NOT_FOUND -> "NotFound";
        case ALREADY_EXISTS -> "AlreadyExists";
        case PERMISSION_DENIED -> "PermissionDenied";
        case RESOURCE_EXHAUSTED -> "ResourceExhausted";
        case FAILED_PRECONDITION -> "FailedPrecondition";
        case ABORTED -> "Aborted";
        case OUT_OF_RANGE -> "OutOfRange";
        case UNIMPLEMENTED -> "Unimplemented";
        case INTERNAL -> "Internal";
        case UNAVAILABLE -> "Unavailable";
        case DATA_LOSS -> "DataLoss";
        case UNAUTHENTICATED -> "Unauthenticated";
      };
    }
  }

  /// One call.
  private final class Call extends ServerStreamTracer {
    private final Method method;
    private final long startNanos;
    private volatile @Nullable Status answer;
    private volatile @Nullable Flow client;
    private volatile Callers.@Nullable Counts tenant;
    private volatile boolean requested;

    Call(Method method) {
      this.method = method;
      this.startNanos = System.nanoTime();
      method.started.increment();
    }

    void calledBy(Flow caller) {
      Callers.Counts counts = callers.countsOf(caller);
      counts.calls().increment();
      client = caller;
      tenant = counts;
    }

    @Override
    public Context filterContext(Context context) {
      return context.withValue(CALL, this);
    }

    @Override
    public void inboundMessage(int sequence) {
      requested = true;
      method.received.increment();
    }

    @Override
    public void outboundMessage(int sequence) {
      method.sent.increment();
    }

    @Override
    public void inboundWireSize(long bytes) {
      bytesReceived.add(bytes);
      if (tenant != null) {
        tenant.received().add(bytes);
      }
    }

    @Override
    public void outboundWireSize(long bytes) {
      bytesSent.add(bytes);
      if (tenant != null) {
        tenant.sent().add(bytes);
      }
    }

    @Override
    public void streamClosed(Status status) {
      Status answered = answer;
      Status sent = answered == null ? status : answered;
      String name = method.labels[2];
      if (!protections.maybeRecord(client, name, sent) && client != null) {
        long millis = WRITES.contains(name) ? (System.nanoTime() - startNanos) / 1_000_000 : 0;
        callers.ended(client, name, sent, millis);
      }
      method.handled[(answered == null ? unanswered(status) : answered.getCode()).value()]
          .increment();
      if (method.seconds != null) {
        method.seconds.observe((System.nanoTime() - startNanos) / 1e9);
      }
    }

    /// The code to count for a call that no handler has ended. A client that has left counts as in
    /// etcd. grpc-java reports Unavailable or Internal, which alerts would take for a member's
    /// fault.
    private Status.Code unanswered(Status status) {
      Status.Code code = status.getCode();
      if (code != Status.Code.CANCELLED
          && code != Status.Code.UNAVAILABLE
          && code != Status.Code.INTERNAL) {
        return code;
      }
      return requested && WRITES.contains(method.labels[2])
          ? Status.Code.UNKNOWN
          : Status.Code.CANCELLED;
    }
  }
}
