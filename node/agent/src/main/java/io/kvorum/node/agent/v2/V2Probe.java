package io.kvorum.node.agent.v2;

import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.kvorum.node.client.ClientEndpoint;
import io.kvorum.node.client.cluster.ClientConfig;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.proto.archive.ArchiveGrpc;
import io.kvorum.node.proto.archive.EpochsRequest;
import io.kvorum.node.proto.archive.EpochsResponse;
import io.kvorum.node.proto.etcd.MaintenanceGrpc;
import io.kvorum.node.proto.etcd.StatusRequest;
import java.time.Duration;
import java.util.function.Function;

/// Asks one member for its keys of API v2. It uses HTTP only if gRPC does not tell.
///
/// @param channel leads to `endpoint`, as a user with the role root
public record V2Probe(
    Channel channel, ClientEndpoint endpoint, ClientConfig.Tls tls, Duration timeout) {

  /// What the member says over gRPC.
  private enum Told {
    NO_KEYS,
    KEYS_IN_BACKUPS,
    NOTHING
  }

  /// The keys that the member leaves out of its snapshots and deltas.
  public V2Keys unsaved() {
    return ask() == Told.NOTHING ? list(V2Listing::keys) : new V2Keys.None();
  }

  /// The keys that the member serves, or would serve without authentication.
  public V2Keys served() {
    return switch (ask()) {
      case NO_KEYS -> new V2Keys.None();
      case KEYS_IN_BACKUPS -> list(V2Listing::keysUnlessOff);
      case NOTHING -> list(V2Listing::keys);
    };
  }

  private V2Keys list(Function<V2Listing, V2Keys> question) {
    try (var listing = new V2Listing(endpoint, tls, timeout)) {
      return question.apply(listing);
    } catch (ClientFailure e) {
      return new V2Keys.Unknown(e.text());
    }
  }

  private Told ask() {
    try {
      EpochsResponse epochs =
          ArchiveGrpc.newBlockingStub(channel)
              .withDeadlineAfter(timeout)
              .epochs(EpochsRequest.getDefaultInstance());
      if (!epochs.hasHasV2Keys()) {
        return Told.NOTHING;
      }
      return epochs.getHasV2Keys() ? Told.KEYS_IN_BACKUPS : Told.NO_KEYS;
    } catch (StatusRuntimeException e) {
      boolean isEtcd = e.getStatus().getCode() == Status.Code.UNIMPLEMENTED;
      return isEtcd && hasDroppedV2() ? Told.NO_KEYS : Told.NOTHING;
    }
  }

  /// etcd has no API v2 from 3.6 on.
  private boolean hasDroppedV2() {
    try {
      return !MaintenanceGrpc.newBlockingStub(channel)
          .withDeadlineAfter(timeout)
          .status(StatusRequest.getDefaultInstance())
          .getVersion()
          .matches("3\\.[0-5]\\..*");
    } catch (StatusRuntimeException _) {
      return false;
    }
  }
}
