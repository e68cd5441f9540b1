package io.kvorum.localkube.kubelet;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.netty.handler.codec.http.QueryStringDecoder;
import java.io.BufferedReader;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.net.Socket;
import java.util.List;

/// One HTTP request of the API server to the kubelet, and the connection for its answer. The JDK's
/// server cannot hand a connection over to another protocol, as `exec` and `port-forward` need.
final class Exchange {

  private static final int REQUEST_TIMEOUT_MILLIS = 60_000;
  private static final String SPDY = "SPDY/3.1";

  private final Socket socket;
  private final QueryStringDecoder target;
  private final boolean asksForSpdy;

  private Exchange(Socket socket, QueryStringDecoder target, boolean asksForSpdy) {
    this.socket = socket;
    this.target = target;
    this.asksForSpdy = asksForSpdy;
  }

  /// Reads a request. It has no body, and the client sends nothing more before it has the answer.
  static Exchange read(Socket socket) throws IOException {
    socket.setTcpNoDelay(true);
    socket.setSoTimeout(REQUEST_TIMEOUT_MILLIS);
    var in = new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8));
    String[] request = line(in).split(" ", -1);
    if (request.length != 3) {
      throw new IOException("the request is not HTTP");
    }
    boolean asksForSpdy = false;
    for (String header = line(in); !header.isEmpty(); header = line(in)) {
      asksForSpdy |= header.equalsIgnoreCase("Upgrade: " + SPDY);
    }
    socket.setSoTimeout(0);
    return new Exchange(socket, new QueryStringDecoder(request[1]), asksForSpdy);
  }

  private static String line(BufferedReader in) throws IOException {
    String line = in.readLine();
    if (line == null) {
      throw new EOFException("the request is incomplete");
    }
    return line;
  }

  /// The segments of the path.
  List<String> path() {
    return List.of(target.path().substring(1).split("/", -1));
  }

  /// The API server sends only the flags that are true.
  boolean has(String parameter) {
    return target.parameters().containsKey(parameter);
  }

  List<String> values(String parameter) {
    return target.parameters().getOrDefault(parameter, List.of());
  }

  /// The API server translates kubectl's WebSockets into SPDY, but passes other clients' on.
  boolean asksForSpdy() {
    return asksForSpdy;
  }

  /// Answers with success, and returns the body. It ends when the connection is closed.
  OutputStream accept() throws IOException {
    return answer("200 OK", "Connection: close");
  }

  void reject(String why) throws IOException {
    byte[] body = why.getBytes(UTF_8);
    answer("400 Bad Request", "Connection: close", "Content-Length: " + body.length).write(body);
  }

  /// Switches to SPDY, with one of Kubernetes' protocols on top.
  SpdyConnection upgrade(String protocol) throws IOException {
    OutputStream out =
        answer(
            "101 Switching Protocols",
            "Connection: Upgrade",
            "Upgrade: " + SPDY,
            "X-Stream-Protocol-Version: " + protocol);
    return new SpdyConnection(socket.getInputStream(), out);
  }

  private OutputStream answer(String status, String... headers) throws IOException {
    OutputStream out = socket.getOutputStream();
    String head = "HTTP/1.1 " + status + "\r\n" + String.join("\r\n", headers) + "\r\n\r\n";
    out.write(head.getBytes(UTF_8));
    return out;
  }
}
