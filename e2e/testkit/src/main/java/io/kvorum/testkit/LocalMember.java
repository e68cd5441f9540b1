package io.kvorum.testkit;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A member of etcd or Kvorum on this machine: its name, its own loopback address with the standard
/// ports, its directory, and its process.
public abstract class LocalMember implements AutoCloseable {

  public static final int CLIENT_PORT = 2379;
  public static final int PEER_PORT = 2380;
  public static final int METRICS_PORT = 2381;

  private static final int CONNECT_MILLIS = 1_000;

  protected final String name;
  protected final String address = Loopback.next(CLIENT_PORT, PEER_PORT, METRICS_PORT);
  protected final Path directory;
  protected final @Nullable Certificates certificates;
  private @Nullable Program program;

  /// With certificates it uses mutual TLS with clients and peers, and shows `<name>.crt`.
  protected LocalMember(String name, Path directory, @Nullable Certificates certificates) {
    this.name = name;
    this.directory = directory;
    this.certificates = certificates;
  }

  public String name() {
    return name;
  }

  public String address() {
    return address;
  }

  public Path dataDirectory() {
    return directory.resolve(name);
  }

  /// Where clients reach it.
  public String endpoint() {
    return ownEndpoint();
  }

  protected String ownEndpoint() {
    return address + ":" + CLIENT_PORT;
  }

  public String clientUrl() {
    return scheme() + endpoint();
  }

  /// Where it tells the others to find it.
  public String peerUrl() {
    return ownPeerUrl();
  }

  private String ownPeerUrl() {
    return peerScheme() + address + ":" + PEER_PORT;
  }

  /// The value for `--listen-metrics-urls`, which [#flags] leaves out.
  public String metricsUrl() {
    return "http://" + address + ":" + METRICS_PORT;
  }

  protected String scheme() {
    return certificates == null ? "http://" : "https://";
  }

  protected String peerScheme() {
    return scheme();
  }

  /// The flags that say which member it is. `snapshot restore` takes them too.
  public List<String> identityFlags(String cluster) {
    return List.of(
        "--name=" + name,
        "--data-dir=" + dataDirectory(),
        "--initial-advertise-peer-urls=" + peerUrl(),
        "--initial-cluster=" + cluster,
        "--initial-cluster-token=suite");
  }

  /// The flags that start it, for these values of `--initial-cluster` and its state.
  protected List<String> flags(String cluster, String state) {
    var flags = new ArrayList<>(identityFlags(cluster));
    flags.add("--listen-client-urls=" + scheme() + ownEndpoint());
    flags.add("--advertise-client-urls=" + clientUrl());
    flags.add("--listen-peer-urls=" + ownPeerUrl());
    flags.add("--initial-cluster-state=" + state);
    if (certificates != null) {
      for (String port : List.of("--", "--peer-")) {
        flags.add(port + "cert-file=" + certificates.file(name + ".crt"));
        flags.add(port + "key-file=" + certificates.file(name + ".key"));
        flags.add(port + "trusted-ca-file=" + certificates.file("ca.crt"));
        flags.add(port + "client-cert-auth");
      }
    }
    return flags;
  }

  /// Kills its previous process, and starts a new one.
  public void start(Program.Launch launch) {
    close();
    program = launch.start();
  }

  public Program program() {
    if (program == null) {
      throw new IllegalStateException(name + " was not started");
    }
    return program;
  }

  /// Whether its client port accepts a connection.
  public boolean isOpen() {
    try (var socket = new Socket()) {
      socket.connect(new InetSocketAddress(address, CLIENT_PORT), CONNECT_MILLIS);
      return true;
    } catch (IOException closed) {
      return false;
    }
  }

  /// Sends SIGKILL and waits for the exit. It can be started again.
  @Override
  public void close() {
    if (program != null) {
      program.close();
    }
  }
}
