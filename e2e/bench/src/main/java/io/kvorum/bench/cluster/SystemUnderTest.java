package io.kvorum.bench.cluster;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/// A server that takes part in a comparison.
///
/// @param command the program and its first arguments; etcd's flags follow
public record SystemUnderTest(String name, List<String> command) {

  private static final String PEER_TLS = "--peer-auto-tls";

  /// The same server with peer TLS and self-signed certificates.
  public SystemUnderTest withPeerTls() {
    return new SystemUnderTest(name, Stream.concat(command.stream(), Stream.of(PEER_TLS)).toList());
  }

  String peerScheme() {
    return command.contains(PEER_TLS) ? "https" : "http";
  }

  /// `etcd` (from the PATH), `kvorum` (of this project), or `NAME=PROGRAM`.
  public static SystemUnderTest parse(String text) {
    int equals = text.indexOf('=');
    if (equals > 0) {
      return new SystemUnderTest(text.substring(0, equals), List.of(text.substring(equals + 1)));
    }
    return switch (text) {
      case "etcd" -> new SystemUnderTest(text, List.of("etcd"));
      case "kvorum" -> new SystemUnderTest(text, List.of(launcher().toString(), "node"));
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

  private static Path launcher() {
    return projectRoot().resolve("kvorum");
  }
}
