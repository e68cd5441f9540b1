package io.kvorum.testkit;

import java.nio.file.Path;
import java.time.Duration;

/// A single-member cluster of etcd, which tests use as the reference.
public final class EtcdServer implements AutoCloseable {

  private static final int CLIENT_PORT = 2379;
  private static final int PEER_PORT = 2380;
  private static final Duration START_BOUND = Duration.ofMinutes(2);

  private final String endpoint;
  private final Program program;

  /// Starts etcd with its data in `directory`, and waits until it is ready.
  public EtcdServer(Path directory, String... flags) {
    this("etcd", directory, flags);
  }

  /// Starts etcd 3.4 with API v2.
  public static EtcdServer withApiV2(Path directory) {
    return new EtcdServer("old-etcd", directory, "--enable-v2");
  }

  private EtcdServer(String command, Path directory, String... flags) {
    String address = Loopback.next(CLIENT_PORT, PEER_PORT);
    String client = "http://" + address + ":" + CLIENT_PORT;
    String peer = "http://" + address + ":" + PEER_PORT;
    this.endpoint = address + ":" + CLIENT_PORT;
    this.program =
        Program.command(command, "--name=reference", "--data-dir=" + directory.resolve("data"))
            .with("--listen-client-urls=" + client, "--advertise-client-urls=" + client)
            .with("--listen-peer-urls=" + peer, "--initial-advertise-peer-urls=" + peer)
            .with("--initial-cluster=reference=" + peer)
            .with(flags)
            .in(directory)
            .start();
    Http.awaitOk(program, client + "/health", START_BOUND);
    // etcd 3.6 begins with the storage version of 3.5, and raises it while it serves.
    program.awaitWhileAlive(
        "the final storage version",
        START_BOUND,
        () -> !Http.get(client + "/version").body().contains("\"storage\":\"3.5"));
  }

  /// `host:port` for clients.
  public String endpoint() {
    return endpoint;
  }

  /// The process, for sending signals.
  public Program program() {
    return program;
  }

  @Override
  public void close() {
    program.close();
  }
}
