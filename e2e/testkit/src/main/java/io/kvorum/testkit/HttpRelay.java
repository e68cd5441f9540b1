package io.kvorum.testkit;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.Arrays;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Stands before an HTTP server, and can change, cut or drop each of its answers.
public final class HttpRelay implements AutoCloseable {

  private static final Duration BOUND = Duration.ofMinutes(3);

  /// Decides what a client gets. The connection ends after it.
  public interface Filter {
    Filter NONE = (_, server) -> server.call();

    /// Returns the bytes of the answer.
    ///
    /// @param head the request's line and headers
    /// @param server passes the request on, and returns the answer
    byte[] answer(String head, Callable<byte[]> server) throws Exception;
  }

  /// What answers the requests that the filter passes on.
  public interface Server {
    byte[] answer(String head, byte[] body) throws Exception;
  }

  private final ServerSocket port = new ServerSocket();
  private final Server server;
  private volatile Filter filter = Filter.NONE;

  public HttpRelay(InetSocketAddress address, Server server) throws IOException {
    this.server = server;
    port.bind(address);
    Thread.startVirtualThread(this::accept);
  }

  public void filter(Filter next) {
    filter = next;
  }

  /// Returns the first half of an answer.
  public static byte[] cut(byte[] answer) {
    return Arrays.copyOf(answer, answer.length / 2);
  }

  /// Returns the value of a request's header.
  public static Optional<String> header(String head, String name) {
    Matcher line = Pattern.compile("(?i)\r\n" + name + ": (.*)").matcher(head);
    return line.find() ? Optional.of(line.group(1)) : Optional.empty();
  }

  /// Sends one request on a connection of its own, and returns the answer.
  public static byte[] send(InetSocketAddress to, String head, byte[] body) throws IOException {
    try (var socket = new Socket(to.getAddress(), to.getPort())) {
      socket.setSoTimeout((int) BOUND.toMillis());
      socket.setTcpNoDelay(true);
      String last = head.replaceFirst("\r\n", "\r\nConnection: close\r\n");
      socket.getOutputStream().write(last.getBytes(ISO_8859_1));
      socket.getOutputStream().write(body);
      return socket.getInputStream().readAllBytes();
    }
  }

  private void accept() {
    try {
      while (true) {
        Socket client = port.accept();
        Thread.startVirtualThread(() -> serve(client));
      }
    } catch (IOException _) {
      // The relay was closed.
    }
  }

  private void serve(Socket client) {
    try (client) {
      var in = new BufferedInputStream(client.getInputStream());
      String head = readThrough("\r\n\r\n", in);
      byte[] body = body(head, in);
      client.getOutputStream().write(filter.answer(head, () -> server.answer(head, body)));
    } catch (IOException _) {
      // The client has gone.
    } catch (Exception e) {
      throw new IllegalStateException(e);
    }
  }

  /// Returns a request's body as it was sent, with the lengths of its chunks if it has any.
  private static byte[] body(String head, InputStream in) throws IOException {
    if (header(head, "Transfer-Encoding").isEmpty()) {
      return in.readNBytes(Integer.parseInt(header(head, "Content-Length").orElse("0")));
    }
    var body = new ByteArrayOutputStream();
    int length;
    do {
      String line = readThrough("\r\n", in);
      length = Integer.parseInt(line.strip(), 16);
      body.write(line.getBytes(ISO_8859_1));
      body.write(in.readNBytes(length + "\r\n".length()));
    } while (length > 0);
    return body.toByteArray();
  }

  private static String readThrough(String end, InputStream in) throws IOException {
    var text = new StringBuilder();
    while (text.indexOf(end, text.length() - end.length()) < 0) {
      int next = in.read();
      if (next < 0) {
        throw new EOFException();
      }
      text.append((char) next);
    }
    return text.toString();
  }

  @Override
  public void close() throws IOException {
    port.close();
  }
}
