package io.kvorum.node.server.api.maintenance;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.kvorum.node.net.limits.CpuLimit;
import io.kvorum.node.server.status.IncompatiblePeer;
import io.kvorum.node.server.status.LocalStatus;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/// Answers the request header `kvorum-version` with trailers for what etcd's Status response has no
/// field for. The version in that response is that of the etcd API, not of the product.
///
/// @param snapshots the progress of the members that fetch a snapshot from this one
/// @param stateId differs after a restart or an installed snapshot
public record StatusTrailers(
    String version, LocalStatus member, Supplier<List<String>> snapshots, LongSupplier stateId)
    implements ServerInterceptor {
  private static final Metadata.Key<String> VERSION = key("kvorum-version");

  @Override
  public <Q, S> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, S> call, Metadata headers, ServerCallHandler<Q, S> next) {
    if (!headers.containsKey(VERSION)) {
      return next.startCall(call, headers);
    }
    LocalStatus.Summary summary = member.currentStatus();
    return next.startCall(
        new SimpleForwardingServerCall<>(call) {
          @Override
          public void close(Status status, Metadata trailers) {
            trailers.put(VERSION, version);
            trailers.put(
                key("kvorum-throttling-millicores"),
                Integer.toString(CpuLimit.OF_PROCESS.throttlingMillicores()));
            member
                .healthState()
                .degradation()
                .ifPresent(why -> trailers.put(key("kvorum-degradation"), why));
            trailers.put(key("kvorum-feature-level"), Integer.toString(summary.featureLevel()));
            trailers.put(key("kvorum-live-bytes"), Long.toString(summary.liveBytes()));
            trailers.put(key("kvorum-disk-free-bytes"), Long.toString(summary.diskFreeBytes()));
            trailers.put(key("kvorum-disk-total-bytes"), Long.toString(summary.diskTotalBytes()));
            trailers.put(key("kvorum-state-id"), Long.toHexString(stateId.getAsLong()));
            if (isCorruptByMajority(summary.alarms())) {
              trailers.put(key("kvorum-corrupt-by-majority"), "true");
            }
            if (member.isClosed()) {
              trailers.put(key("kvorum-closed"), "true");
            }
            snapshots.get().forEach(fetch -> trailers.put(key("kvorum-snapshot"), fetch));
            for (IncompatiblePeer peer : member.counters().incompatiblePeers) {
              trailers.put(
                  key("kvorum-incompatible-peer"),
                  peer.id() + " " + peer.version() + " " + peer.cause());
            }
            super.close(status, trailers);
          }
        },
        headers);
  }

  /// Whether there are alarms CORRUPT, and no client has raised any of them.
  private static boolean isCorruptByMajority(List<LocalStatus.AlarmRaised> alarms) {
    var corrupt =
        alarms.stream()
            .filter(each -> each.kind() == LocalStatus.AlarmRaised.Kind.CORRUPT)
            .toList();
    return !corrupt.isEmpty() && corrupt.stream().allMatch(LocalStatus.AlarmRaised::isItsOwn);
  }

  private static Metadata.Key<String> key(String name) {
    return Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
  }
}
