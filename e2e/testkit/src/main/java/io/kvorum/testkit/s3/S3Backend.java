package io.kvorum.testkit.s3;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.sun.net.httpserver.Headers;
import io.kvorum.testkit.Program;
import io.kvorum.testkit.ProjectRoot;
import java.io.BufferedInputStream;
import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;

/// The s3proxy process. It checks signatures and digests, and keeps the buckets as directories.
final class S3Backend implements AutoCloseable {

  static final int PORT = 9001;

  private static final Duration BOUND = Duration.ofMinutes(3);
  private static final Set<String> OF_THE_CONNECTION = Set.of("Connection", "Expect");

  /// A response. The caller closes its body.
  record Answer(int status, Headers headers, long length, InputStream body) {

    static Answer of(int status, Headers headers, byte[] body) {
      return new Answer(status, headers, body.length, new ByteArrayInputStream(body));
    }
  }

  private final InetAddress address;
  private final Program program;

  S3Backend(String address, Path buckets, Path settings) throws IOException {
    this.address = InetAddress.ofLiteral(address);
    Files.writeString(
        settings,
        """
        s3proxy.endpoint=http://%s:%d
        s3proxy.authorization=aws-v4
        s3proxy.identity=%s
        s3proxy.credential=%s
        s3proxy.ignore-unknown-headers=true
        jclouds.provider=filesystem
        jclouds.filesystem.basedir=%s
        """
            .formatted(address, PORT, S3Server.ACCESS_KEY, S3Server.SECRET_KEY, buckets));
    Path jar = ProjectRoot.find().resolve("e2e/testkit/target/s3proxy.jar");
    this.program =
        Program.java("-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Xmx256m")
            .with("-XX:+UnlockDiagnosticVMOptions", "-XX:-BytecodeVerificationRemote")
            .with("-jar", jar.toString(), "--properties", settings.toString())
            .start();
    program.awaitLine("Started Server@", BOUND);
  }

  /// Passes a call on. The JDK's clients would change the `Host` header, which is signed.
  ///
  /// The store has done its work when this returns. Only an object's bytes are still to be read.
  Answer send(S3Call call, byte[] body) throws IOException {
    var socket = new Socket(address, PORT);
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

  private static void write(S3Call call, byte[] body, Socket socket) {
    String query = call.query().isEmpty() ? "" : "?" + call.query();
    var head = new StringBuilder(call.method() + " " + call.path() + query + " HTTP/1.0\r\n");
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

  @Override
  public void close() {
    program.close();
  }
}
