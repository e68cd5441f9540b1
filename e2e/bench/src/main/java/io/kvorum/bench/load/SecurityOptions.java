package io.kvorum.bench.load;

import io.grpc.Channel;
import io.grpc.ClientInterceptor;
import io.grpc.Metadata;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import io.kvorum.node.net.tls.PemFile;
import io.kvorum.node.proto.etcd.AuthGrpc;
import io.kvorum.node.proto.etcd.AuthenticateRequest;
import io.netty.handler.ssl.OpenSsl;
import io.netty.handler.ssl.OpenSslSessionContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/// The load generator's TLS and authentication options.
public final class SecurityOptions {

  private static final Metadata.Key<String> TOKEN =
      Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);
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

  /// Sets up TLS if the endpoint or a flag asks for it.
  public void applyTo(NettyChannelBuilder builder, LoadEndpoint endpoint) {
    if (!endpoint.secure()
        && trusted == null
        && certificate == null
        && key == null
        && !skipsVerification) {
      builder.usePlaintext();
    } else {
      builder.sslContext(context());
    }
  }

  /// Builds the context once, because that costs more than a handshake.
  private synchronized SslContext context() {
    if (context == null) {
      context = newContext();
    }
    return context;
  }

  private SslContext newContext() {
    try {
      SslContextBuilder tls = GrpcSslContexts.configure(SslContextBuilder.forClient(), provider);
      if (trusted != null) {
        tls.trustManager(certificates("--cacert", trusted));
      }
      if (skipsVerification) {
        tls.trustManager(InsecureTrustManagerFactory.INSTANCE);
      }
      if (certificate != null && key != null) {
        tls.keyManager(
            PemFile.read("--key", key, IllegalArgumentException::new).key(),
            certificates("--cert", certificate));
      } else if (certificate != null || key != null) {
        throw new IllegalArgumentException("--cert and --key must be set together");
      }
      SslContext built = tls.build();
      if (built.sessionContext() instanceof OpenSslSessionContext sessions) {
        // etcd's clients resume no sessions, and separate clients could not share one.
        sessions.setSessionCacheEnabled(false);
      }
      return built;
    } catch (SSLException e) {
      throw new IllegalArgumentException(e.getMessage(), e);
    }
  }

  private static X509Certificate[] certificates(String flag, String path) {
    return PemFile.read(flag, path, IllegalArgumentException::new)
        .certificates()
        .toArray(X509Certificate[]::new);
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
    var request =
        AuthenticateRequest.newBuilder()
            .setName(colon < 0 ? user : user.substring(0, colon))
            .setPassword(password != null ? password : user.substring(colon + 1))
            .build();
    try {
      String token =
          AuthGrpc.newBlockingStub(channel)
              .withWaitForReady()
              .withDeadlineAfter(AUTHENTICATE_SECONDS, TimeUnit.SECONDS)
              .authenticate(request)
              .getToken();
      var headers = new Metadata();
      headers.put(TOKEN, token);
      return Optional.of(MetadataUtils.newAttachHeadersInterceptor(headers));
    } catch (StatusRuntimeException e) {
      throw new IllegalStateException("authentication failed: " + e.getStatus(), e);
    }
  }
}
