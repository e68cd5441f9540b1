package io.kvorum.node.transport.tls;

import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.ApplicationProtocolNegotiator;
import io.netty.handler.ssl.SslContext;
import java.util.List;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSessionContext;

/// A TLS context that asks for the current certificates with each new connection.
public final class ReloadingSslContext extends SslContext {
  /// The key agreement groups offered to peers: the curves that [NativeCrypto] implements. Every
  /// TLS 1.3 server supports the first (RFC 8446, 9.1).
  private static final String[] OFFERED_GROUPS = {"secp256r1", "secp384r1", "secp521r1"};

  private final Supplier<SslContext> current;
  private final boolean dialsPeers;

  public ReloadingSslContext(Supplier<SslContext> current) {
    this(current, false);
  }

  private ReloadingSslContext(Supplier<SslContext> current, boolean dialsPeers) {
    this.current = current;
    this.dialsPeers = dialsPeers;
  }

  /// For a member's connections to other members.
  public static SslContext diallingPeers(Supplier<SslContext> current) {
    return new ReloadingSslContext(current, true);
  }

  @Override
  public boolean isClient() {
    return current.get().isClient();
  }

  @Override
  public List<String> cipherSuites() {
    return current.get().cipherSuites();
  }

  @Override
  @SuppressWarnings("deprecation") // The only way to tell which protocols the context negotiates.
  public ApplicationProtocolNegotiator applicationProtocolNegotiator() {
    return current.get().applicationProtocolNegotiator();
  }

  @Override
  public SSLEngine newEngine(ByteBufAllocator allocator) {
    return current.get().newEngine(allocator);
  }

  @Override
  public SSLEngine newEngine(ByteBufAllocator allocator, String peerHost, int peerPort) {
    SSLEngine engine = current.get().newEngine(allocator, peerHost, peerPort);
    if (dialsPeers) {
      SSLParameters parameters = engine.getSSLParameters();
      parameters.setNamedGroups(OFFERED_GROUPS);
      engine.setSSLParameters(parameters);
    }
    return engine;
  }

  @Override
  public SSLSessionContext sessionContext() {
    return current.get().sessionContext();
  }
}
