package io.kvorum.bench.cluster;

import io.kvorum.node.client.ClientEndpoint;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// A server that takes part in a comparison.
///
/// @param command the program and its first arguments; etcd's flags follow
/// @param tls whether clients and peers use TLS, with certificates on both ends
public record SystemUnderTest(String name, List<String> command, boolean tls) {

  private static final String PEER_TLS = "--peer-auto-tls";

  /// Kvorum prints the etcd version that it is compatible with first, and its own last.
  private static final Pattern VERSION = Pattern.compile("(?m)^(etcd|Kvorum) Version: (\\S+)");

  /// The same server with certificates for clients and peers.
  public SystemUnderTest withTls() {
    return new SystemUnderTest(name, command, true);
  }

  /// The same server with peer TLS. Unless it has certificates, it signs its own.
  public SystemUnderTest withPeerTls() {
    return tls ? this : new SystemUnderTest(name, commandWith(PEER_TLS), false);
  }

  private List<String> commandWith(String flag) {
    return Stream.concat(command.stream(), Stream.of(flag)).toList();
  }

  /// The program that has `snapshot restore`. etcd has it in `etcdutl`, and up to 3.4 in `etcdctl`.
  List<String> restoringTool() {
    if (command.contains("node")) {
      return List.of(command.getFirst(), "ctl");
    }
    Path beside = Path.of(command.getFirst()).getParent();
    return List.of(
        Stream.of((beside == null ? System.getenv("PATH") : beside.toString()).split(":", -1))
            .map(directory -> Path.of(directory, "etcdutl"))
            .filter(Files::isExecutable)
            .map(Path::toString)
            .findFirst()
            .orElse("etcdctl"));
  }

  String clientUrl(ClientEndpoint endpoint) {
    return (tls ? "https://" : "http://") + endpoint.authority();
  }

  String peerUrl(int port) {
    return (tls || command.contains(PEER_TLS) ? "https" : "http") + "://127.0.0.1:" + port;
  }

  /// Asks the program for its product and version, such as "etcd 3.6.5".
  public String version() {
    try {
      Path log = Files.createTempFile("version", ".out");
      log.toFile().deleteOnExit();
      var process = new ServerProcess(commandWith("--version"), log);
      int _ = process.awaitExit();
      return VERSION
          .matcher(String.join("\n", process.output()))
          .results()
          .map(match -> match.group(1) + " " + match.group(2))
          .reduce("of an unknown version", (_, last) -> last);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot create a temporary file", e);
    }
  }

  /// `etcd`, `kvorum` (of this project), `NAME=PROGRAM`, or `NAME=CHECKOUT` of a built Kvorum.
  public static SystemUnderTest parse(String text) {
    int equals = text.indexOf('=');
    if (equals > 0) {
      String path = text.substring(equals + 1);
      List<String> command =
          Files.isDirectory(Path.of(path)) ? List.of(path + "/kvorum", "node") : List.of(path);
      return new SystemUnderTest(text.substring(0, equals), command, false);
    }
    return switch (text) {
      case "etcd" -> new SystemUnderTest(text, List.of(etcd()), false);
      case "kvorum" -> new SystemUnderTest(text, List.of(launcher().toString(), "node"), false);
      default ->
          throw new IllegalArgumentException(
              "--systems: '%s' is unknown; use etcd, kvorum or NAME=PROGRAM".formatted(text));
    };
  }

  /// The project's root: set by the launcher, or else found by searching up from the working
  /// directory.
  public static Path projectRoot() {
    Path at = Path.of(System.getProperty("kvorum.root", "")).toAbsolutePath();
    while (at != null && !Files.isExecutable(at.resolve("kvorum"))) {
      at = at.getParent();
    }
    if (at == null) {
      throw new IllegalStateException("cannot find the launcher 'kvorum' in any parent directory");
    }
    return at;
  }

  /// The tests' reference if it is built, or else the one on the PATH.
  private static String etcd() {
    Path reference = projectRoot().resolve("target/tools/bin/etcd");
    return Files.isExecutable(reference) ? reference.toString() : "etcd";
  }

  private static Path launcher() {
    return projectRoot().resolve("kvorum");
  }
}
