package io.kvorum.node.client.cluster;

import io.kvorum.node.client.ChannelFactory;
import io.kvorum.node.client.ClientEndpoint;
import io.kvorum.node.client.ClientTls;
import io.kvorum.node.client.EndpointClient;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.client.identity.Addressee;
import io.kvorum.node.net.tls.Pem;
import io.kvorum.node.net.tls.PresentedChain;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.List;
import java.util.Map;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/// Connects as ctl's flags say. All connections share one I/O thread.
public final class ClientChannels {

  /// Turns off Netty's buffer pools and JFR events. They pay off in a server, but they slow down a
  /// command's start. Netty reads these on first use.
  private static final Map<String, String> LIGHT_START =
      Map.of(
          "io.grpc.netty.useCustomAllocator", "false",
          "io.netty.allocator.type", "unpooled",
          "io.netty.jfr.enabled", "false");

  static {
    LIGHT_START.forEach((name, value) -> {
      if (System.getProperty(name) == null) {
        System.setProperty(name, value);
      }
    });
  }

  private final ClientConfig settings;
  private final ChannelFactory channels;
  private final @Nullable SslContext tls;

  public ClientChannels(ClientConfig settings) throws ClientFailure {
    this.settings = settings;
    boolean secure =
        settings.tls().wanted() || settings.endpoints().stream().anyMatch(ClientEndpoint::secure);
    this.tls = secure ? tls(settings.tls()) : null;
    this.channels =
        new ChannelFactory(
            ChannelFactory.newLoop("ctl-io"), settings.timeouts(), settings.limits(), false);
  }

  /// A client without a user. It connects on first use.
  public EndpointClient client(String side, ClientEndpoint endpoint, Addressee addressee) {
    SslContext context = endpoint.secure() || settings.tls().wanted() ? tls : null;
    return new EndpointClient(
        side,
        endpoint,
        () -> channels.connect(endpoint, context, settings.tls().serverName(), addressee));
  }

  private static SslContext tls(ClientConfig.Tls files) throws ClientFailure {
    if (files.certFile().isEmpty() != files.keyFile().isEmpty()) {
      throw ClientFailure.badArguments(
          "KeyFile and CertFile must both be present[key: %s, cert: %s]"
              .formatted(files.keyFile(), files.certFile()));
    }
    try {
      boolean anonymous = files.certFile().isEmpty();
      return new ClientTls(
              files.skipVerify() ? ClientTls.Verification.NONE : ClientTls.Verification.AS_ETCD,
              files.skipVerify() || files.caFile().isEmpty()
                  ? List.of()
                  : Pem.certificates(read(files.caFile())),
              anonymous ? List.of() : PresentedChain.of(Pem.certificates(read(files.certFile()))),
              anonymous ? null : Pem.privateKey(read(files.keyFile())))
          .context(SslProvider.JDK);
    } catch (IOException | GeneralSecurityException | IllegalArgumentException e) {
      throw ClientFailure.badArguments(
          "cannot load the TLS files (cert %s, key %s, cacert %s): %s"
              .formatted(files.certFile(), files.keyFile(), files.caFile(), e.getMessage()));
    }
  }

  /// The same TLS configuration for HTTP clients.
  public static SSLContext context(ClientConfig.Tls files) throws ClientFailure {
    if (tls(files) instanceof JdkSslContext jdk) {
      return jdk.context();
    }
    throw new IllegalStateException("TLS is the JDK's here");
  }

  private static String read(String file) throws ClientFailure, IOException {
    Path path = Path.of(file);
    if (!Files.exists(path)) {
      throw ClientFailure.badArguments("open " + file + ": no such file or directory");
    }
    return Pem.read(path);
  }

  /// Ends all connections and their thread.
  public void shutDown() {
    var _ = channels.loop().shutdownGracefully();
  }
}
