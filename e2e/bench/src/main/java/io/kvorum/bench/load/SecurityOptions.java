package io.kvorum.bench.load;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientInterceptor;
import io.grpc.StatusRuntimeException;
import io.kvorum.node.client.ClientEndpoint;
import io.kvorum.node.client.ClientTls;
import io.kvorum.node.client.Login;
import io.kvorum.node.net.tls.PemFile;
import io.netty.handler.ssl.OpenSsl;
import io.netty.handler.ssl.OpenSslSessionContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/// The load generator's TLS and authentication options.
public final class SecurityOptions {

  private static final long AUTHENTICATE_SECONDS = 20;

  @Option(
      names = "--cacert",
      paramLabel = "FILE",
      description = "CA certificates to verify servers with.")
  @Nullable String trusted;

  @Option(names = "--cert", paramLabel = "FILE", description = "Client certificate.")
  @Nullable String certificate;

  @Option(names = "--key", paramLabel = "FILE", description = "Private key of --cert.")
  @Nullable String key;

  @Option(
      names = "--insecure-skip-tls-verify",
      description = "Use TLS without verifying servers. For tests only.")
  boolean skipsVerification;

  @Option(
      names = "--user",
      paramLabel = "NAME[:PASSWORD]",
      description = "User to authenticate as.")
  @Nullable String user;

  @Option(names = "--password", paramLabel = "PASSWORD", description = "Password of --user.")
  @Nullable String password;

  private @Nullable SslContext context;

  /// The JDK's TLS takes every kind of key that a user may have.
  private SslProvider provider = SslProvider.JDK;

  /// TLS with a client certificate, and no user. It uses BoringSSL where that loads, to leave the
  /// CPU to the servers.
  public static SecurityOptions ofFiles(Path trusted, Path certificate, Path key) {
    var options = new SecurityOptions();
    options.trusted = trusted.toString();
    options.certificate = certificate.toString();
    options.key = key.toString();
    options.provider = OpenSsl.isAvailable() ? SslProvider.OPENSSL : SslProvider.JDK;
    return options;
  }

  /// Null unless the endpoint or a flag asks for TLS.
  public @Nullable SslContext tls(ClientEndpoint endpoint) {
    boolean hasFiles = trusted != null || certificate != null || key != null;
    return endpoint.secure() || hasFiles || skipsVerification ? context() : null;
  }

  /// Builds the context once, because that costs more than a handshake.
  private synchronized SslContext context() {
    if (context == null) {
      context = newContext();
    }
    return context;
  }

  private SslContext newContext() {
    if ((certificate == null) != (key == null)) {
      throw new IllegalArgumentException("--cert and --key must be set together");
    }
    var tls =
        new ClientTls(
            skipsVerification ? ClientTls.Verification.NONE : ClientTls.Verification.AS_JDK,
            certificates("--cacert", trusted),
            certificates("--cert", certificate),
            key == null ? null : PemFile.read("--key", key, IllegalArgumentException::new).key());
    try {
      SslContext built = tls.context(provider);
      if (built.sessionContext() instanceof OpenSslSessionContext sessions) {
        // etcd's clients resume no sessions, and separate clients could not share one.
        sessions.setSessionCacheEnabled(false);
      }
      return built;
    } catch (IOException | GeneralSecurityException e) {
      throw new IllegalArgumentException(e.getMessage(), e);
    }
  }

  private static List<X509Certificate> certificates(String flag, @Nullable String path) {
    return path == null
        ? List.of()
        : PemFile.read(flag, path, IllegalArgumentException::new).certificates();
  }

  /// Authenticates, and returns an interceptor that adds the token. Empty without `--user`.
  Optional<ClientInterceptor> authenticate(Channel channel) {
    if (user == null) {
      return Optional.empty();
    }
    int colon = password == null ? user.indexOf(':') : -1;
    if (password == null && colon < 0) {
      throw new IllegalArgumentException(
          "--user %s has no password; use NAME:PASSWORD or add --password".formatted(user));
    }
    var login =
        new Login(
            colon < 0 ? user : user.substring(0, colon),
            password != null ? password : user.substring(colon + 1));
    try {
      login.logIn(
          channel,
          CallOptions.DEFAULT
              .withWaitForReady()
              .withDeadlineAfter(AUTHENTICATE_SECONDS, TimeUnit.SECONDS));
      return Optional.of(login);
    } catch (StatusRuntimeException e) {
      throw new IllegalStateException("authentication failed: " + e.getStatus(), e);
    }
  }
}
