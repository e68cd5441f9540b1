package io.kvorum.testkit.s3;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.sun.net.httpserver.Headers;
import io.kvorum.testkit.ProjectRoot;
import java.io.BufferedInputStream;
import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Properties;
import java.util.Set;

/// s3proxy, which runs as a process of its own. It checks digests, and keeps the buckets as
/// directories or in memory.
final class S3Backend {

  static final Duration BOUND = Duration.ofMinutes(3);
  private static final Set<String> OF_THE_CONNECTION = Set.of("Connection", "Expect");

  /// A response. The caller closes its body.
  record Answer(int status, Headers headers, long length, InputStream body) {

    static Answer of(int status, Headers headers, byte[] body) {
      return new Answer(status, headers, body.length, new ByteArrayInputStream(body));
    }
  }

  private final InetSocketAddress address;
  private final S3Server.Storage storage;
  private final String servicePath;

  /// @param servicePath what s3proxy demands before each path, or empty
  S3Backend(InetSocketAddress address, S3Server.Storage storage, String servicePath) {
    this.address = address;
    this.storage = storage;
    this.servicePath = servicePath;
  }

  /// Writes the settings, and returns the command that runs s3proxy with them.
  ///
  /// @param checksKeys whether calls must be signed with the keys of [S3Server]
  List<String> command(Path buckets, Path settings, boolean checksKeys) throws IOException {
    var properties = new Properties();
    properties.setProperty(
        "s3proxy.endpoint", "http://" + address.getHostString() + ":" + address.getPort());
    properties.setProperty("s3proxy.authorization", checksKeys ? "aws-v4" : "none");
    if (checksKeys) {
      properties.setProperty("s3proxy.identity", S3Server.ACCESS_KEY);
      properties.setProperty("s3proxy.credential", S3Server.SECRET_KEY);
    }
    properties.setProperty("s3proxy.service-path", servicePath);
    properties.setProperty("s3proxy.ignore-unknown-headers", "true");
    properties.setProperty(
        "jclouds.provider",
        storage == S3Server.Storage.FILES ? "filesystem-nio2" : "transient-nio2");
    properties.setProperty("jclouds.filesystem.basedir", buckets.toString());
    try (OutputStream out = Files.newOutputStream(settings)) {
      properties.store(out, null);
    }
    return List.of(
        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
        "-XX:+UseSerialGC",
        "-XX:TieredStopAtLevel=1",
        "-Xmx256m",
        "-XX:+UnlockDiagnosticVMOptions",
        "-XX:-BytecodeVerificationRemote",
        "-jar",
        ProjectRoot.find().resolve("e2e/testkit/target/s3proxy.jar").toString(),
        "--properties",
        settings.toString());
  }

  /// Whether s3proxy accepts connections.
  boolean listens() {
    try (var _ = connect()) {
      return true;
    } catch (IOException _) {
      return false;
    }
  }

  private Socket connect() throws IOException {
    return new Socket(address.getAddress(), address.getPort());
  }

  /// Passes a call on. The JDK's clients would change the `Host` header, which is signed.
  ///
  /// The store has done its work when this returns. Only an object's bytes are still to be read.
  Answer send(S3Call call, byte[] body) throws IOException {
    Socket socket = connect();
    socket.setSoTimeout((int) BOUND.toMillis());
    socket.setTcpNoDelay(true);
    write(call, body, socket);
    var in = new BufferedInputStream(socket.getInputStream());
    int status = Integer.parseInt(line(in).split(" ", -1)[1]);
    var headers = new Headers();
    for (String line = line(in); !line.isEmpty(); line = line(in)) {
      String[] field = line.split(":", 2);
      headers.add(field[0], field[1].strip());
    }
    String length = headers.getFirst("Content-Length");
    if (call.readsObject() && length != null) {
      return new Answer(status, headers, Long.parseLong(length), in);
    }
    try (in) {
      return Answer.of(status, headers, in.readAllBytes());
    }
  }

  private void write(S3Call call, byte[] body, Socket socket) {
    String query = call.query().isEmpty() ? "" : "?" + call.query();
    var head =
        new StringBuilder(
            call.method() + " " + servicePath + call.path() + query + " HTTP/1.0\r\n");
    call.headers()
        .forEach((name, values) -> {
          if (!OF_THE_CONNECTION.contains(name)) {
            head.append(name).append(": ").append(String.join(",", values)).append("\r\n");
          }
        });
    try {
      socket.getOutputStream().write((head + "\r\n").getBytes(ISO_8859_1));
      socket.getOutputStream().write(body);
    } catch (IOException _) {
      // s3proxy has rejected the call without reading its body. Its answer says why.
    }
  }

  private static String line(InputStream in) throws IOException {
    var line = new StringBuilder();
    for (int next = in.read(); next != '\n'; next = in.read()) {
      if (next < 0) {
        throw new EOFException("s3proxy ended its answer after: " + line);
      }
      line.append((char) next);
    }
    return line.toString().strip();
  }
}
