package io.kvorum.node.server.cluster.peer;

import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.Metadata;
import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.core.replica.Lineage;
import io.kvorum.node.proto.peer.LogLineage;
import io.kvorum.node.server.cluster.peer.ClusterProbe.Answer.Bootstrapping;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// The headers of calls between members: sender, receiver, cluster id, protocol version, and the
/// sender's lineage.
final class PeerHeaders {
  static final int PROTOCOL = 1;

  private static final Metadata.Key<String> PROTOCOL_KEY = key("kvorum-protocol");
  private static final Metadata.Key<String> CLUSTER = key("kvorum-cluster");
  private static final Metadata.Key<String> FROM = key("kvorum-from");
  private static final Metadata.Key<String> TO = key("kvorum-to");
  private static final Metadata.Key<String> URLS = key("kvorum-urls");
  private static final Metadata.Key<byte[]> LINEAGE =
      Metadata.Key.of("kvorum-lineage-bin", Metadata.BINARY_BYTE_MARSHALLER);
  private static final Metadata.Key<String> REJECTION = key("kvorum-rejection");
  private static final Metadata.Key<String> BOOTSTRAPPING = key("kvorum-bootstrapping");

  private PeerHeaders() {}

  private static Metadata.Key<String> key(String name) {
    return Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
  }

  /// The sender of a call, and the intended receiver.
  record Sender(
      int protocol,
      long clusterId,
      MemberId from,
      MemberId to,
      List<String> urls,
      Lineage lineage) {
    Sender {
      urls = List.copyOf(urls);
    }
  }

  /// Why a member rejects another one's call.
  enum Rejection {
    PROTOCOL,
    CLUSTER,
    RECEIVER,
    HISTORY,
    /// Another history has removed the sender, and has a leader.
    SUPERSEDED,
    REMOVED;

    private String text() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  static Metadata write(Sender sender) {
    var headers = new Metadata();
    headers.put(PROTOCOL_KEY, Integer.toString(sender.protocol()));
    headers.put(CLUSTER, Long.toHexString(sender.clusterId()));
    headers.put(FROM, sender.from().toString());
    headers.put(TO, sender.to().toString());
    headers.put(URLS, String.join(",", sender.urls()));
    headers.put(LINEAGE, LineageCodec.write(sender.lineage()).toByteArray());
    return headers;
  }

  /// Returns null if the call names no sender, as when a joining member calls.
  static @Nullable Sender read(Metadata headers) {
    String protocol = headers.get(PROTOCOL_KEY);
    String cluster = headers.get(CLUSTER);
    String from = headers.get(FROM);
    String to = headers.get(TO);
    String urls = headers.get(URLS);
    byte[] lineage = headers.get(LINEAGE);
    if (protocol == null || cluster == null || from == null || to == null || lineage == null) {
      return null;
    }
    try {
      return new Sender(
          Integer.parseInt(protocol),
          Long.parseUnsignedLong(cluster, 16),
          MemberId.parse(from),
          MemberId.parse(to),
          urls == null || urls.isEmpty() ? List.of() : List.of(urls.split(",", -1)),
          LineageCodec.read(LogLineage.parseFrom(lineage)));
    } catch (NumberFormatException | InvalidProtocolBufferException malformed) {
      return null;
    }
  }

  static Metadata rejection(Rejection rejection) {
    var trailers = new Metadata();
    trailers.put(REJECTION, rejection.text());
    return trailers;
  }

  static Metadata bootstrapping(Bootstrapping member) {
    var trailers = new Metadata();
    trailers.put(BOOTSTRAPPING, Long.toHexString(member.clusterId()));
    trailers.put(FROM, Long.toHexString(member.memberId()));
    return trailers;
  }

  /// Returns which member is bootstrapping which cluster, if the trailers say so.
  static Optional<Bootstrapping> readBootstrapping(@Nullable Metadata trailers) {
    String cluster = trailers == null ? null : trailers.get(BOOTSTRAPPING);
    String member = trailers == null ? null : trailers.get(FROM);
    try {
      return cluster == null || member == null
          ? Optional.empty()
          : Optional.of(
              new Bootstrapping(
                  Long.parseUnsignedLong(cluster, 16), Long.parseUnsignedLong(member, 16)));
    } catch (NumberFormatException malformed) {
      return Optional.empty();
    }
  }

  /// Returns the peer's reason for the rejection, if the trailers have one.
  static @Nullable Rejection readRejection(@Nullable Metadata trailers) {
    String text = trailers == null ? null : trailers.get(REJECTION);
    if (text != null) {
      for (Rejection rejection : Rejection.values()) {
        if (rejection.text().equals(text)) {
          return rejection;
        }
      }
    }
    return null;
  }
}
