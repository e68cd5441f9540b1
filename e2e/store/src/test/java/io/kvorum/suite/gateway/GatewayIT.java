package io.kvorum.suite.gateway;

import io.kvorum.suite.members.MemberCluster;
import io.kvorum.suite.members.Product;
import io.kvorum.testkit.Certificates;
import io.kvorum.testkit.Cpus;
import io.kvorum.testkit.Golden;
import io.kvorum.testkit.ProjectRoot;
import io.kvorum.testkit.SharedJvm;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Sends the same requests to etcd and to Kvorum. A script has Kvorum's responses. Where etcd
/// responds otherwise, a comment says why, and `gateway-of-etcd` has its response.
///
/// - `post <path>` and `request <method> <path>` send the input as the body, with curl
/// - `sign-in <user> <password>` gets a token for later requests, `as <user>` selects a user's last
///   token, `token <text>` sets any token, and `token` clears it
/// - `timeout <text>` sets the `Grpc-Timeout` header of later requests
/// - `show <certificate>` sets the client certificate of later requests
/// - `open <name> <path>` opens a stream, `lines <name> <n>` waits for n lines, and `close <name>`
///   closes it
/// - `socket <name> <path>` opens a WebSocket, `say <name>` sends the input on it and waits for a
///   message, `hear <name>` waits for one more. Only Kvorum gets a socket named `kvorum-*`
///
/// IDs and terms are masked.
@Timeout(value = 10, unit = TimeUnit.MINUTES)
@Tag("store")
@SharedJvm
@Cpus(8)
final class GatewayIT {

  private static final Path SCRIPTS =
      ProjectRoot.find().resolve("e2e/store/src/test/resources/gateway");

  @TempDir private static Path directory;

  /// A member, and a client of it.
  private record Side(MemberCluster member, JsonClient client) implements AutoCloseable {
    static Side start(Product product, boolean tls) throws Exception {
      Path data = Files.createTempDirectory(directory, "member");
      Certificates certificates = tls ? new Certificates(data) : null;
      if (certificates != null) {
        certificates.issueNameless("nameless", "IP:127.0.0.1");
      }
      MemberCluster member =
          certificates == null
              ? new MemberCluster(product, data, 1)
              : MemberCluster.withTls(product, data, 1, certificates);
      member.start("--bcrypt-cost=4");
      return new Side(
          member,
          new JsonClient(
              (certificates == null ? "http://" : "https://") + member.endpoints(), certificates));
    }

    @Override
    public void close() {
      client.close();
      member.close();
    }
  }

  /// Both products; started with the first command of a script.
  private static final class Pair implements AutoCloseable {
    private final boolean tls;
    private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
    private final StringBuilder differences = new StringBuilder();
    private @Nullable Side etcd;
    private @Nullable Side kvorum;

    Pair(boolean tls) {
      this.tls = tls;
    }

    String run(Golden.Case command) throws Exception {
      Side theirs = etcd;
      Side ours = kvorum;
      if (theirs == null || ours == null) {
        theirs = Side.start(Product.ETCD, tls);
        etcd = theirs;
        ours = Side.start(Product.KVORUM, tls);
        kvorum = ours;
      }
      if (command.args().stream().anyMatch(name -> name.startsWith("kvorum-"))) {
        return ours.client().run(command);
      }
      JsonClient reference = theirs.client();
      Future<String> awaited = threads.submit(() -> reference.run(command));
      String actual = ours.client().run(command);
      String expected = anyPatch(anyDeadline(anyBuild(awaited.get())));
      if (!anyPatch(asEtcdWrites(actual)).equals(expected)) {
        String request = String.join(" ", command.args()) + "\n" + command.input();
        differences.append(
            "%s %s\n----\n%s\n\n".formatted(command.name(), request.strip(), expected.strip()));
      }
      return actual;
    }

    /// Go's protobuf varies its spaces with the hash of the binary: in errors, and after commas.
    private static String anyBuild(String response) {
      return response.replace('\u00a0', ' ').replaceAll(", (?=[\"{])", ",");
    }

    /// etcd's gateway and its gRPC server both watch a deadline. Sometimes the server is first.
    private static String anyDeadline(String response) {
      return response.replace(
          "stream terminated by RST_STREAM with error code: CANCEL", "context deadline exceeded");
    }

    private static String anyPatch(String response) {
      return response.replaceAll("\"version\":\"3\\.6\\.\\d+", "\"version\":\"3.6.N");
    }

    /// Kvorum's errors have the field `error`, which 3.6 has dropped.
    private static String asEtcdWrites(String response) {
      return response.replaceAll(
          "\\{\"error\":\"[^\"]*\",(\"message\":\"[^\"]*\"),(\"code\":\\d+)}", "{$2,$1}");
    }

    @Override
    public void close() {
      threads.close();
      Stream.of(etcd, kvorum).filter(Objects::nonNull).forEach(Side::close);
    }
  }

  static List<String> scripts() throws IOException {
    try (Stream<Path> files = Files.walk(SCRIPTS)) {
      return files
          .filter(Files::isRegularFile)
          .map(file -> SCRIPTS.relativize(file).toString())
          .sorted()
          .toList();
    }
  }

  @ParameterizedTest
  @MethodSource("scripts")
  void responses_areEtcds(String script) throws Exception {
    try (var pair = new Pair(script.startsWith("certificates/"))) {
      Golden.script(SCRIPTS.resolve(script), pair::run);
      Path recorded = SCRIPTS.resolveSibling("gateway-of-etcd");
      Golden.file(recorded.resolve(script), pair.differences.toString());
    }
  }
}
