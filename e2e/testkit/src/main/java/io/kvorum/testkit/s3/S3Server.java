package io.kvorum.testkit.s3;

import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.kvorum.testkit.Certificates;
import io.kvorum.testkit.Loopback;
import io.kvorum.testkit.Program;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/// A real S3 server, s3proxy, behind an [S3Filter]. It takes path-style requests for any region.
///
/// With [Storage#FILES], the default, a bucket is a directory and an object is a file, so a test
/// can damage or delete one by hand. A start costs some seconds of CPU time: share one server
/// between the tests of a class.
///
/// ```
/// try (var s3 = new S3Server(directory)) {
///   Path bucket = s3.createBucket("backups");
///   s3.filter().strict(true);
///   s3.filter().fail(0.3, seed);
/// }
/// ```
public final class S3Server implements AutoCloseable {

  /// Where the objects are.
  public enum Storage {
    FILES,
    /// Only here does s3proxy accept server-side encryption. A client must create the buckets.
    MEMORY
  }

  public static final String ACCESS_KEY = "kvorum-test";
  public static final String SECRET_KEY = "kvorum-test-secret";

  /// The variables that give a program the credentials.
  public static final Map<String, String> CREDENTIALS =
      Map.of("AWS_ACCESS_KEY_ID", ACCESS_KEY, "AWS_SECRET_ACCESS_KEY", SECRET_KEY);

  private static final int PORT = 9000;
  private static final int BACKEND_PORT = 9001;
  private static final int TLS_PORT = 9443;

  private final Path buckets;
  private final String address = Loopback.next(PORT, TLS_PORT, BACKEND_PORT);
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private final List<HttpServer> ports = new ArrayList<>();
  private final Program s3proxy;
  private final S3Filter filter;

  /// Starts a server with its data in `directory`, and waits until it is ready.
  public S3Server(Path directory) throws IOException {
    this(directory, Storage.FILES);
  }

  public S3Server(Path directory, Storage storage) throws IOException {
    answerWithoutDelay();
    buckets = Files.createDirectories(directory.toAbsolutePath().resolve("buckets"));
    var backend =
        new S3Backend(new InetSocketAddress(address, BACKEND_PORT), storage, /* servicePath= */ "");
    Path settings = directory.resolve("s3proxy.conf");
    s3proxy = Program.command(backend.command(buckets, settings, /* checksKeys= */ true)).start();
    s3proxy.awaitWhileAlive("s3proxy listens", S3Backend.BOUND, backend::listens);
    filter = new S3Filter(backend, buckets);
    serve(HttpServer.create(), PORT);
  }

  /// Without this, each answer with a body waits 40 ms for a delayed acknowledgement.
  static void answerWithoutDelay() {
    System.setProperty("sun.net.httpserver.nodelay", "true");
  }

  /// Returns the URL without TLS.
  public String endpoint() {
    return "http://" + address + ":" + PORT;
  }

  /// Also serves TLS, with a certificate from the CA `ca.crt` of `certificates`. Returns the URL.
  public String serveTls(Certificates certificates) throws Exception {
    var port = HttpsServer.create();
    port.setHttpsConfigurator(new HttpsConfigurator(certificates.serverContext("s3", address)));
    serve(port, TLS_PORT);
    return "https://" + address + ":" + TLS_PORT;
  }

  private void serve(HttpServer server, int port) throws IOException {
    server.bind(new InetSocketAddress(InetAddress.ofLiteral(address), port), 0);
    server.createContext("/", filter::handle);
    server.setExecutor(threads);
    server.start();
    ports.add(server);
  }

  /// Creates a bucket in [Storage#FILES] unless it exists, and returns its directory.
  public Path createBucket(String name) throws IOException {
    return Files.createDirectories(buckets.resolve(name));
  }

  public S3Filter filter() {
    return filter;
  }

  @Override
  public void close() {
    ports.forEach(port -> port.stop(0));
    s3proxy.close();
    threads.close();
  }
}
