package io.kvorum.node.ctl.client;

import io.grpc.ManagedChannel;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyChannelBuilder;
import io.kvorum.node.ctl.console.CtlFailure;
import io.kvorum.node.net.dns.Hosts;
import io.kvorum.node.net.tls.Pem;
import io.kvorum.node.net.tls.PresentedChain;
import io.kvorum.node.net.tls.Trust;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioDomainSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.internal.logging.InternalLoggerFactory;
import io.netty.util.internal.logging.JdkLoggerFactory;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/// Creates gRPC channels, plaintext or TLS, that share one I/O thread.
public final class ChannelFactory {

  /// Turns off Netty's buffer pools and JFR events. They pay off in a server, but with its logger
  /// lookup they take a third of a command's run time. Netty reads these on first use.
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
    InternalLoggerFactory.setDefaultFactory(JdkLoggerFactory.INSTANCE);
  }

  private final CtlConfig settings;
  private final EventLoopGroup loop =
      new MultiThreadIoEventLoopGroup(
          1, new DefaultThreadFactory("ctl-io", true), NioIoHandler.newFactory());
  private final @Nullable SslContext tls;

  ChannelFactory(CtlConfig settings) throws CtlFailure {
    this.settings = settings;
    boolean secure =
        settings.tls().wanted() || settings.endpoints().stream().anyMatch(ClientEndpoint::secure);
    this.tls = secure ? tls(settings.tls()) : null;
  }

  ManagedChannel connect(ClientEndpoint endpoint) {
    NettyChannelBuilder builder =
        (endpoint.isUnix()
                ? NettyChannelBuilder.forAddress(UnixDomainSocketAddress.of(endpoint.host()))
                    .overrideAuthority(endpoint.authority())
                    .channelType(NioDomainSocketChannel.class, UnixDomainSocketAddress.class)
                : NettyChannelBuilder.forTarget(Hosts.target(endpoint.host(), endpoint.port()))
                    .channelType(NioSocketChannel.class))
            .eventLoopGroup(loop)
            .directExecutor()
            .disableRetry()
            .maxInboundMessageSize(settings.limits().responseBytes())
            .keepAliveTime(settings.keepAlive().time().toNanos(), TimeUnit.NANOSECONDS)
            .keepAliveTimeout(settings.keepAlive().timeout().toNanos(), TimeUnit.NANOSECONDS)
            .withOption(
                ChannelOption.CONNECT_TIMEOUT_MILLIS,
                Math.clamp(settings.dialTimeout().toMillis(), 1, Integer.MAX_VALUE));
    if (tls != null && (endpoint.secure() || settings.tls().wanted())) {
      builder.sslContext(tls);
      if (!settings.tls().serverName().isEmpty()) {
        builder.overrideAuthority(settings.tls().serverName());
      }
    } else {
      builder.usePlaintext();
    }
    return builder.build();
  }

  private static SslContext tls(CtlConfig.Tls files) throws CtlFailure {
    if (files.certFile().isEmpty() != files.keyFile().isEmpty()) {
      throw CtlFailure.badArguments(
          "KeyFile and CertFile must both be present[key: %s, cert: %s]"
              .formatted(files.keyFile(), files.certFile()));
    }
    try {
      SslContextBuilder builder = GrpcSslContexts.forClient();
      builder.trustManager(
          files.skipVerify()
              ? Trust.anyCertificate(_ -> {})
              : Trust.in(authorities(files.caFile()), _ -> {}));
      if (!files.certFile().isEmpty()) {
        List<X509Certificate> chain = PresentedChain.of(Pem.certificates(read(files.certFile())));
        builder.keyManager(
            Pem.privateKey(read(files.keyFile())), chain.toArray(new X509Certificate[0]));
      }
      return builder.build();
    } catch (IOException | GeneralSecurityException | IllegalArgumentException e) {
      throw CtlFailure.badArguments(
          "cannot load the TLS files (cert %s, key %s, cacert %s): %s"
              .formatted(files.certFile(), files.keyFile(), files.caFile(), e.getMessage()));
    }
  }

  private static List<X509Certificate> authorities(String file)
      throws CtlFailure, IOException, GeneralSecurityException {
    return file.isEmpty() ? Trust.machineAuthorities() : Pem.certificates(read(file));
  }

  /// The same TLS configuration for HTTP clients.
  public static SSLContext context(CtlConfig.Tls files) throws CtlFailure {
    if (tls(files) instanceof JdkSslContext jdk) {
      return jdk.context();
    }
    throw new IllegalStateException("TLS is the JDK's here");
  }

  private static String read(String file) throws CtlFailure, IOException {
    Path path = Path.of(file);
    if (!Files.exists(path)) {
      throw CtlFailure.badArguments("open " + file + ": no such file or directory");
    }
    return Files.readString(path);
  }

  void shutDown() {
    var _ = loop.shutdownGracefully();
  }
}
