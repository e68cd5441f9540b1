package io.kvorum.node.transport.process;

import io.kvorum.node.transport.logging.UnixDatagram;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Tells systemd that the process is ready, for units with `Type=notify`.
public final class SystemdNotify {

  private static final Logger LOG = LoggerFactory.getLogger("node");

  /// The environment variable with systemd's socket.
  private static final String SOCKET = "NOTIFY_SOCKET";

  private static final byte[] READY = "READY=1".getBytes(StandardCharsets.US_ASCII);

  private SystemdNotify() {}

  /// Tells systemd, if it is present, that clients are being served.
  public static void notifyReady() {
    String place = System.getenv(SOCKET);
    if (place == null || place.isEmpty()) {
      return;
    }
    try {
      UnixDatagram.send(place, READY);
      LOG.info("successfully notified init daemon");
    } catch (IOException e) {
      LOG.warn("failed to notify init daemon at {}: {}", place, e.getMessage());
    }
  }
}
