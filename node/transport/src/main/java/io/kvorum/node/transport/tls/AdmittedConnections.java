package io.kvorum.node.transport.tls;

import io.kvorum.node.net.tls.Trust;
import io.kvorum.node.transport.internals.channel.ForcedClose;
import io.kvorum.node.transport.logging.RateLimitedLog;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.SslHandler;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.slf4j.LoggerFactory;

/// The open connections whose other side has presented a certificate. Each is checked again after
/// the rules have changed, and closed if it fails.
final class AdmittedConnections {

  /// The limit per ten seconds. The end of a CA may close thousands of connections.
  private static final int MAX_LINES = 100;

  private static final RateLimitedLog LOG =
      new RateLimitedLog(LoggerFactory.getLogger("security"), MAX_LINES);

  private final Map<Channel, Admission> open = new ConcurrentHashMap<>();

  /// Only the thread that calls [#check] uses it.
  private List<Trust.Rule> rules;

  /// Counts the changes of the rules.
  private final AtomicLong generation = new AtomicLong();

  /// @param chain that of the first handshake, which names the user also after a renegotiation
  /// @param generation that of the rules which the chain has passed
  private record Admission(List<X509Certificate> chain, long generation) {}

  AdmittedConnections(List<Trust.Rule> rules) {
    this.rules = rules;
  }

  /// The generation is noted before the handshake, so one that overlaps a change is checked too.
  void watch(Channel connection) {
    connection.pipeline().addFirst(new FirstBytes(generation.get()));
  }

  /// Closes the connections that fail these rules.
  void check(List<Trust.Rule> current) {
    if (!current.equals(rules)) {
      rules = current;
      generation.incrementAndGet();
    }
    long now = generation.get();
    // Most connections share their chain with many others.
    var rejections = new HashMap<List<X509Certificate>, Optional<String>>();
    open.forEach((connection, admission) -> {
      if (admission.generation() != now) {
        open.replace(connection, new Admission(admission.chain(), now));
        rejections
            .computeIfAbsent(admission.chain(), this::rejection)
            .ifPresent(reason -> close(connection, reason));
      }
    });
  }

  private Optional<String> rejection(List<X509Certificate> chain) {
    try {
      for (Trust.Rule rule : rules) {
        rule.check(chain.toArray(X509Certificate[]::new));
      }
      return Optional.empty();
    } catch (CertificateException e) {
      return Optional.of(String.valueOf(e.getMessage()));
    }
  }

  /// gRPC's own way to close would let open watches go on.
  private static void close(Channel connection, String reason) {
    LOG.atWarn()
        .addKeyValue("remote-addr", connection.remoteAddress())
        .addKeyValue("reason", reason)
        .log("closing a connection whose certificate is no longer trusted");
    try {
      connection.eventLoop().execute(() -> ForcedClose.bypassingHandlers(connection));
    } catch (RejectedExecutionException _) {
      // The event loop has ended, and has closed its connections.
    }
  }

  /// Finds a connection's TLS handler. On a port that also takes plaintext, the first bytes add it.
  private final class FirstBytes extends ChannelInboundHandlerAdapter {
    private final long before;

    FirstBytes(long before) {
      this.before = before;
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object bytes) {
      ctx.fireChannelRead(bytes);
      ctx.pipeline().remove(this);
      SslHandler tls = ctx.pipeline().get(SslHandler.class);
      if (tls != null) {
        tls.handshakeFuture().addListener(_ -> admit(ctx.channel(), tls));
      }
    }

    private void admit(Channel connection, SslHandler tls) {
      Certificate[] shown;
      try {
        shown = tls.engine().getSession().getPeerCertificates();
      } catch (SSLPeerUnverifiedException _) {
        // The handshake has failed, or the client needs no certificate.
        return;
      }
      open.put(
          connection,
          new Admission(Stream.of(shown).map(X509Certificate.class::cast).toList(), before));
      connection.closeFuture().addListener(_ -> open.remove(connection));
    }
  }
}
