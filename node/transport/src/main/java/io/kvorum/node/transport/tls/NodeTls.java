package io.kvorum.node.transport.tls;

import com.google.common.base.Suppliers;
import io.kvorum.node.config.NodeConfig;
import io.kvorum.node.config.TlsFiles;
import io.kvorum.node.config.Url;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The client and peer TLS of a process. Files are read and checked at start, so that a mistake
/// gives one clear error instead of failing handshakes.
public final class NodeTls {

  private final @Nullable ServerTls clients;
  private final @Nullable ServerTls admin;
  private final Optional<PeerTls> peers;
  private final PeerTls quorumProbes;

  private NodeTls(
      @Nullable ServerTls clients,
      @Nullable ServerTls admin,
      Optional<PeerTls> peers,
      PeerTls quorumProbes) {
    this.quorumProbes = quorumProbes;
    this.clients = clients;
    this.admin = admin;
    this.peers = peers;
  }

  public static NodeTls load(NodeConfig config) {
    TlsFiles client = withOwnPair(config.clientTls(), config, "client", clientHosts(config));
    return new NodeTls(
        acceptingClients("--", client, config.auth().certificatesOptional()),
        config.listen().adminUrls().isEmpty()
            ? null
            : acceptingClients("--peer-", config.peerTls(), true),
        peers(withOwnPair(config.peerTls(), config, "peer", peerHosts(config))),
        onDemand(client.towardsMembers(config.peerTls())));
  }

  /// Returns the TLS for a proxy's listeners, or null if there is no certificate.
  ///
  /// @param directory where a self-signed certificate is stored
  /// @param hosts the names and addresses in that certificate
  public static @Nullable ServerTls listening(TlsFiles files, Path directory, List<String> hosts) {
    TlsFiles client = files.isSelfSigned() ? SelfSigned.within(directory, files, hosts) : files;
    return acceptingClients("--", client, false);
  }

  private static @Nullable ServerTls acceptingClients(
      String flagPrefix, TlsFiles files, boolean isOptional) {
    var plane = new TlsContextFactory(flagPrefix, files);
    return files.canListen()
        ? accepting(
            files,
            plane,
            isOptional ? TlsContextFactory::acceptingAnybody : TlsContextFactory::acceptingClients,
            isOptional)
        : null;
  }

  /// Generates a self-signed certificate if requested, at the same path as etcd.
  private static TlsFiles withOwnPair(
      TlsFiles files, NodeConfig config, String plane, List<String> hosts) {
    Path directory = config.dataDirectory().resolve("fixtures").resolve(plane);
    return files.isSelfSigned() ? SelfSigned.within(directory, files, hosts) : files;
  }

  private static List<String> clientHosts(NodeConfig config) {
    return hosts(config.listen().clientUrls(), config.cluster().advertiseClientUrls());
  }

  private static List<String> peerHosts(NodeConfig config) {
    return hosts(config.listen().peerUrls(), config.cluster().advertisePeerUrls());
  }

  private static List<String> hosts(List<Url> listened, List<Url> advertised) {
    return Stream.concat(listened.stream(), advertised.stream())
        .map(Url::host)
        .distinct()
        .sorted()
        .toList();
  }

  /// Returns the TLS for client listeners, or null if there is no certificate.
  public @Nullable ServerTls clients() {
    return clients;
  }

  /// Returns the TLS for the admin port, or null if there is none.
  public @Nullable ServerTls admin() {
    return admin;
  }

  /// Returns the TLS for peer connections, or empty if no certificate or CA file is set.
  public Optional<PeerTls> peers() {
    return peers;
  }

  private static Optional<PeerTls> peers(TlsFiles files) {
    if (!files.canListen() && files.authorities().isEmpty()) {
      return Optional.empty();
    }
    var plane = new TlsContextFactory("--peer-", files);
    ServerTls accepting =
        files.canListen()
            ? accepting(files, plane, TlsContextFactory::acceptingPeers, false)
            : null;
    CurrentTls dialling = plane.follow(TlsContextFactory::dialling);
    return Optional.of(new PeerTls(Optional.ofNullable(accepting), () -> dialling));
  }

  /// Returns the TLS for calls to the other members' client ports.
  public PeerTls quorumProbes() {
    return quorumProbes;
  }

  private static PeerTls onDemand(TlsFiles files) {
    return new PeerTls(
        Optional.empty(),
        Suppliers.memoize(
            () -> new TlsContextFactory("--", files).follow(TlsContextFactory::dialling)));
  }

  private static ServerTls accepting(
      TlsFiles files,
      TlsContextFactory plane,
      Function<TlsContextFactory, LoadedTls> context,
      boolean isOptional) {
    return new ServerTls(
        plane.follow(context), plane.rules(), files.requireClientCertificate() && !isOptional);
  }
}
