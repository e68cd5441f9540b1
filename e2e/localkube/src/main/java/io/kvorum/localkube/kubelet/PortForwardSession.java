package io.kvorum.localkube.kubelet;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// One `kubectl port-forward` to a Pod. For each TCP connection the client opens a stream for an
/// error message, and then one for the data, both with the same request ID.
final class PortForwardSession {

  private static final Logger LOG = LoggerFactory.getLogger(PortForwardSession.class);

  private static final String PROTOCOL = "portforward.k8s.io";
  private static final int CONNECT_MILLIS = 5_000;

  private final String podAddress;

  /// The error streams that wait for their data stream, by request ID.
  private final Map<String, SpdyConnection.Stream> unpaired = new HashMap<>();

  private PortForwardSession(String podAddress) {
    this.podAddress = podAddress;
  }

  static void serve(Exchange exchange, String podAddress) throws IOException {
    exchange.upgrade(PROTOCOL).serve(new PortForwardSession(podAddress)::accept);
  }

  private void accept(SpdyConnection.Stream stream) throws IOException {
    String request = stream.header("requestid");
    if (stream.type().equals("error")) {
      unpaired.put(request, stream);
      return;
    }
    SpdyConnection.Stream errors = unpaired.remove(request);
    if (errors == null) {
      throw new IOException("the request " + request + " has no error stream");
    }
    try (errors) {
      connect(stream, errors);
    }
  }

  private void connect(SpdyConnection.Stream data, SpdyConnection.Stream errors)
      throws IOException {
    String port = data.header("port");
    var pod = new Socket();
    try {
      pod.setTcpNoDelay(true);
      pod.connect(new InetSocketAddress(podAddress, Integer.parseInt(port)), CONNECT_MILLIS);
    } catch (IOException e) {
      pod.close();
      String why = "cannot connect to port %s of the Pod: %s".formatted(port, e.getMessage());
      errors.write(why.getBytes(StandardCharsets.UTF_8));
      data.close();
      return;
    }
    data.receiveInto(new SpdyConnection.Receiver(pod.getOutputStream(), pod::shutdownOutput, pod));
    Thread.ofVirtual().start(() -> relay(pod, data));
  }

  private static void relay(Socket pod, SpdyConnection.Stream data) {
    try (pod;
        data) {
      pod.getInputStream().transferTo(data);
    } catch (IOException e) {
      LOG.debug("the forwarded connection to {} broke", pod, e);
    }
  }
}
