package io.kvorum.node.server.cluster.peer;

import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.Metadata;
import io.kvorum.node.config.Version;
import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.core.replica.Lineage;
import io.kvorum.node.proto.peer.LogLineage;
import io.kvorum.node.server.cluster.peer.ClusterProbe.Answer.Bootstrapping;
import io.kvorum.node.server.status.IncompatiblePeer;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// The headers and trailers of calls between members.
///
/// Members of two releases meet in every upgrade. So a header that the last release does not send
/// must be optional, or [#PROTOCOL] must rise. `ReleasedWireTest` checks that.
final class PeerHeaders {
  static final int PROTOCOL = 1;

  static final String VERSION = Version.product();

  private static final Pattern VALID_VERSION = Pattern.compile("[0-9A-Za-z.+_-]{1,64}");

  private static final Metadata.Key<String> PROTOCOL_KEY = key("kvorum-protocol");
  private static final Metadata.Key<String> CLUSTER = key("kvorum-cluster");
  private static final Metadata.Key<String> FROM = key("kvorum-from");
  private static final Metadata.Key<String> TO = key("kvorum-to");
  private static final Metadata.Key<String> URLS = key("kvorum-urls");
  private static final Metadata.Key<byte[]> LINEAGE =
      Metadata.Key.of("kvorum-lineage-bin", Metadata.BINARY_BYTE_MARSHALLER);
  private static final Metadata.Key<String> VERSION_KEY = key("kvorum-version");
  private static final Metadata.Key<String> INCOMPATIBILITY = key("kvorum-incompatibility");
  private static final Metadata.Key<String> REJECTION = key("kvorum-rejection");
  private static final Metadata.Key<String> BOOTSTRAPPING = key("kvorum-bootstrapping");

  private PeerHeaders() {}

  private static Metadata.Key<String> key(String name) {
    return Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
  }

  /// Who calls whom. These headers are the same in every protocol, so that members that cannot work
  /// together can still tell each other from a stranger.
  record Caller(long clusterId, MemberId from, MemberId to, String version) {}

  /// The caller's headers are not those of this member's protocol.
  static final class IncompatibleHeaders extends Exception {
    private IncompatibleHeaders(String cause) {
      super(cause);
    }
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
    headers.put(VERSION_KEY, VERSION);
    headers.put(CLUSTER, Long.toHexString(sender.clusterId()));
    headers.put(FROM, sender.from().toString());
    headers.put(TO, sender.to().toString());
    headers.put(URLS, String.join(",", sender.urls()));
    headers.put(LINEAGE, LineageCodec.write(sender.lineage()).toByteArray());
    return headers;
  }

  /// Returns null if the call names no sender, as when a joining member calls.
  static @Nullable Caller readCaller(Metadata headers) {
    String cluster = headers.get(CLUSTER);
    String from = headers.get(FROM);
    String to = headers.get(TO);
    if (cluster == null || from == null || to == null) {
      return null;
    }
    try {
      return new Caller(
          Long.parseUnsignedLong(cluster, 16),
          MemberId.parse(from),
          MemberId.parse(to),
          readVersion(headers));
    } catch (NumberFormatException malformed) {
      return null;
    }
  }

  /// Reads the headers that depend on the protocol.
  static Sender read(Caller caller, Metadata headers) throws IncompatibleHeaders {
    String protocol = required(caller, headers, PROTOCOL_KEY);
    if (!protocol.equals(Integer.toString(PROTOCOL))) {
      throw new IncompatibleHeaders(
          "member %s uses peer protocol %.9s, but member %s uses %d"
              .formatted(caller.from(), protocol, caller.to(), PROTOCOL));
    }
    String urls = headers.get(URLS);
    try {
      return new Sender(
          PROTOCOL,
          caller.clusterId(),
          caller.from(),
          caller.to(),
          urls == null || urls.isEmpty() ? List.of() : List.of(urls.split(",", -1)),
          LineageCodec.read(LogLineage.parseFrom(required(caller, headers, LINEAGE))));
    } catch (InvalidProtocolBufferException malformed) {
      throw new IncompatibleHeaders(
          "member %s sends a header %s that member %s cannot read"
              .formatted(caller.from(), LINEAGE.name(), caller.to()));
    }
  }

  private static <T> T required(Caller caller, Metadata headers, Metadata.Key<T> key)
      throws IncompatibleHeaders {
    T value = headers.get(key);
    if (value == null) {
      throw new IncompatibleHeaders(
          "member %s does not send the header %s, which member %s requires"
              .formatted(caller.from(), key.name(), caller.to()));
    }
    return value;
  }

  static String readVersion(Metadata headersOrTrailers) {
    String version = headersOrTrailers.get(VERSION_KEY);
    return version != null && VALID_VERSION.matcher(version).matches()
        ? version
        : IncompatiblePeer.UNKNOWN_VERSION;
  }

  /// The trailers with which the addressee of a call says that it cannot work with the caller.
  /// Anybody else rejects a call for its cluster or its receiver.
  static Metadata incompatibleCaller(String cause) {
    Metadata trailers = rejection(Rejection.PROTOCOL);
    trailers.put(VERSION_KEY, VERSION);
    trailers.merge(incompatibility(cause));
    return trailers;
  }

  /// The header with which a caller tells a finding that the receiver cannot make itself.
  static Metadata incompatibility(String cause) {
    var headers = new Metadata();
    headers.put(INCOMPATIBILITY, cause);
    return headers;
  }

  static Optional<String> readIncompatibility(Metadata headersOrTrailers) {
    return Optional.ofNullable(headersOrTrailers.get(INCOMPATIBILITY));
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
