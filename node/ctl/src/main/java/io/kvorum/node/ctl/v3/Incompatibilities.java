package io.kvorum.node.ctl.v3;

import io.grpc.Metadata;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.MetadataUtils;
import io.kvorum.node.client.cluster.Client;
import io.kvorum.node.client.cluster.ReportedIncompatibility;
import io.kvorum.node.proto.etcd.MaintenanceGrpc;
import io.kvorum.node.proto.etcd.StatusRequest;
import io.kvorum.node.proto.etcd.StatusResponse;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;

/// Asks members which peers they cannot work with, to explain a failed health check.
final class Incompatibilities {
  private static final Metadata.Key<String> VERSION =
      Metadata.Key.of("kvorum-version", Metadata.ASCII_STRING_MARSHALLER);

  /// Status needs no quorum, so a member that runs answers at once.
  private static final long TIMEOUT_MILLIS = 2_000;

  record Reply(String id, String version, List<ReportedIncompatibility> reports) {}

  private Incompatibilities() {}

  /// The lines to append to the error; empty if no member reports anything.
  static String at(List<Client> clients) {
    List<Future<Optional<Reply>>> calls;
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      calls = clients.stream().map(client -> threads.submit(() -> ask(client))).toList();
    }
    return describe(calls.stream().flatMap(call -> call.resultNow().stream()).toList());
  }

  private static Optional<Reply> ask(Client client) {
    var asked = new Metadata();
    asked.put(VERSION, "?");
    var captured = new AtomicReference<Metadata>();
    try {
      StatusResponse status =
          MaintenanceGrpc.newBlockingStub(client.stream())
              .withInterceptors(
                  MetadataUtils.newAttachHeadersInterceptor(asked),
                  MetadataUtils.newCaptureMetadataInterceptor(new AtomicReference<>(), captured))
              .withDeadlineAfter(TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)
              .status(StatusRequest.getDefaultInstance());
      Metadata trailers = Objects.requireNonNull(captured.get());
      String id = Long.toHexString(status.getHeader().getMemberId());
      return Optional.ofNullable(trailers.get(VERSION))
          .map(version -> new Reply(id, version, ReportedIncompatibility.of(trailers)));
    } catch (StatusRuntimeException unanswered) {
      return Optional.empty();
    }
  }

  /// One line for each pair. 0.1.0 tells its version to clients, but not to its peers.
  static String describe(List<Reply> replies) {
    var lines = new TreeMap<String, String>();
    for (Reply reply : replies) {
      for (ReportedIncompatibility report : reply.reports()) {
        String version =
            replies.stream()
                .filter(peer -> peer.id().equals(report.peerId()))
                .map(Reply::version)
                .findFirst()
                .orElse(report.peerVersion());
        if (!lines.containsKey(report.peerId() + " " + reply.id())) {
          lines.put(
              reply.id() + " " + report.peerId(),
              "\nmember %s (version %s) cannot work with member %s (version %s): %s"
                  .formatted(
                      reply.id(), reply.version(), report.peerId(), version, report.cause()));
        }
      }
    }
    return lines.isEmpty()
        ? ""
        : String.join("", lines.values())
            + "\nRestart no other member. Go back to the version that worked, and read the changelog for the steps between the versions.";
  }
}
