package io.kvorum.localkube.cluster;

import io.kvorum.localkube.kubelet.Processes;
import io.kvorum.testkit.s3.OnDemandS3Server;
import java.io.IOException;
import java.net.BindException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Stands in for Amazon S3, with the bucket `backups`. Like a cloud's storage, it outlives
/// namespaces and restarts.
final class ObjectStorage implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(ObjectStorage.class);

  private static final int PORT = 16_900;
  private static final String BUCKET = "backups";

  private final String address;
  private final Processes processes;
  private final Path log;
  private final OnDemandS3Server server;
  private volatile boolean closed;

  ObjectStorage(StateDir directory, String address, Processes processes) throws IOException {
    this.address = address;
    this.processes = processes;
    this.log = directory.logs().resolve("s3proxy.log");
    Files.createDirectories(directory.buckets().resolve(BUCKET));
    try {
      this.server =
          new OnDemandS3Server(
              new InetSocketAddress(address, PORT),
              directory.buckets(),
              directory.server("s3proxy.conf"),
              this::start);
    } catch (BindException e) {
      throw new IOException(
          "cannot serve S3 on %s:%d: %s".formatted(address, PORT, e.getMessage()), e);
    }
  }

  /// The host is an IP address, so AWS's SDKs put the bucket into the path without being told.
  String url() {
    return "http://" + address + ":" + PORT;
  }

  private Process start(List<String> command) throws IOException {
    Files.deleteIfExists(log);
    Process process = processes.start("s3proxy", command, Map.of(), log);
    var _ = process.onExit().thenAccept(this::maybeReportExit);
    return process;
  }

  private void maybeReportExit(Process process) {
    if (!closed) {
      LOG.error("{}", Processes.describeExit("s3proxy", process, log));
    }
  }

  /// Stops listening. s3proxy ends with the other processes.
  @Override
  public void close() {
    closed = true;
    server.close();
  }
}
