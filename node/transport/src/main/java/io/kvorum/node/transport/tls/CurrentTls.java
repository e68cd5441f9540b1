package io.kvorum.node.transport.tls;

import io.kvorum.node.net.tls.Revocations;
import io.kvorum.node.net.tls.Trust;
import io.netty.channel.Channel;
import io.netty.handler.ssl.SslContext;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// The TLS of one kind of connections, as the files say now. New connections get its context, and
/// open ones are closed when the files no longer trust the other side.
public final class CurrentTls {

  /// How often the open connections are compared with the files.
  private static final Duration CHECK_INTERVAL = Duration.ofMillis(500);

  private final TlsReloader<LoadedTls> loaded;
  private final Supplier<Optional<Revocations>> revocations;
  private final AdmittedConnections admitted;

  /// @param files the configured paths; empty ones are skipped
  CurrentTls(
      List<String> files, Supplier<LoadedTls> source, Supplier<Optional<Revocations>> revocations) {
    this.loaded = TlsReloader.ofContext(files, source);
    this.revocations = revocations;
    this.admitted = new AdmittedConnections(knownRules());
    TlsReloader.follow(this, CHECK_INTERVAL, tls -> tls.admitted.check(tls.knownRules()));
  }

  /// Returns the context for the next connection.
  public SslContext context() {
    return loaded.get().context();
  }

  /// Closes a connection once its certificate is no longer trusted. Call it before the connection
  /// gets its context.
  public <C extends Channel> C watch(C connection) {
    admitted.watch(connection);
    return connection;
  }

  /// A file that is unreadable, or that may still be being written, gives no rule.
  private List<Trust.Rule> knownRules() {
    return Stream.<Trust.Rule>concat(
            loaded.settled().flatMap(LoadedTls::authorities).stream(),
            revocations.get().filter(Revocations::isReadable).stream())
        .toList();
  }
}
