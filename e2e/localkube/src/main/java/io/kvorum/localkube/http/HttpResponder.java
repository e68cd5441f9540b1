package io.kvorum.localkube.http;

import java.io.IOException;
import java.io.OutputStream;
import java.util.LinkedHashMap;
import java.util.Map;

/// Sends the response to one request: whole, as a stream, or as a WebSocket.
public final class HttpResponder {

  private final HttpsConnection connection;
  private final Map<String, String> headers = new LinkedHashMap<>();
  private final StringBuilder warnings = new StringBuilder();
  private boolean answered;

  HttpResponder(HttpsConnection connection) {
    this.connection = connection;
  }

  /// Adds a header to the response. Call it before the response is sent.
  public void header(String name, String value) {
    headers.put(name, value);
  }

  /// Adds a Kubernetes warning, which kubectl shows its user.
  public void warn(String text) {
    warnings
        .append("Warning: 299 - \"")
        .append(text.replace("\\", "\\\\").replace("\"", "\\\"").replaceAll("\\p{Cntrl}", " "))
        .append("\"\r\n");
  }

  public boolean answered() {
    return answered;
  }

  public void respond(int code, String contentType, byte[] body) throws IOException {
    head(code, contentType, "Content-Length: " + body.length + "\r\n");
    connection.out().write(body);
    connection.out().flush();
  }

  /// Starts a chunked response. Each flush is sent to the client. `onHangup` runs when the client
  /// disconnects.
  public OutputStream stream(int code, String contentType, Runnable onHangup) throws IOException {
    head(code, contentType, "Transfer-Encoding: chunked\r\n");
    connection.out().flush();
    connection.watchForHangup(false, onHangup);
    return new Chunks(connection.out());
  }

  /// Upgrades the connection to a WebSocket. Each flush sends one text message.
  public OutputStream upgrade(HttpRequest request, Runnable onHangup) throws IOException {
    answered = true;
    return WebSocket.accept(connection, request, onHangup);
  }

  private void head(int code, String contentType, String length) throws IOException {
    answered = true;
    var head = new StringBuilder("HTTP/1.1 ").append(code).append(' ').append(reason(code));
    head.append("\r\nContent-Type: ").append(contentType).append("\r\n").append(length);
    headers.forEach((name, value) -> head.append(name).append(": ").append(value).append("\r\n"));
    head.append(warnings).append("\r\n");
    connection.write(head.toString());
  }

  static String reason(int code) {
    return switch (code) {
      case 101 -> "Switching Protocols";
      case 200 -> "OK";
      case 201 -> "Created";
      case 202 -> "Accepted";
      case 400 -> "Bad Request";
      case 401 -> "Unauthorized";
      case 403 -> "Forbidden";
      case 404 -> "Not Found";
      case 405 -> "Method Not Allowed";
      case 409 -> "Conflict";
      case 410 -> "Gone";
      case 413 -> "Content Too Large";
      case 422 -> "Unprocessable Content";
      case 500 -> "Internal Server Error";
      case 501 -> "Not Implemented";
      default -> "Status";
    };
  }

  /// Chunked transfer encoding.
  private static final class Chunks extends MessageStream {
    Chunks(OutputStream out) {
      super(out);
    }

    @Override
    void send(OutputStream out, byte[] message) throws IOException {
      out.write(
          (Integer.toHexString(message.length) + "\r\n").getBytes(HttpsConnection.HEAD_CHARSET));
      out.write(message);
      out.write("\r\n".getBytes(HttpsConnection.HEAD_CHARSET));
    }

    @Override
    void end(OutputStream out) throws IOException {
      send(out, new byte[0]);
    }
  }
}
