package io.kvorum.node.transport.port;

import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.IoEventLoop;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadFactory;

/// Two event loops: one that connections share with Raft, and one for the connections beyond a
/// limit. The second one's thread starts with its first connection.
///
/// A request on the shared loop reaches Raft without waking a thread. But Raft waits while the
/// connections get their time slices, see [LoopRounds], so their number is limited.
final class SharedLoopGroup extends MultiThreadIoEventLoopGroup {

  /// Bounds the work that no time slice counts, such as decrypting and writing.
  static final int MAX_SHARING_CONNECTIONS = 128;

  private final IoEventLoop shared = super.next();
  private final IoEventLoop overflow = super.next();
  private final Semaphore places = new Semaphore(MAX_SHARING_CONNECTIONS);

  SharedLoopGroup(ThreadFactory threads, IoHandlerFactory transport) {
    super(2, threads, transport);
  }

  IoEventLoop shared() {
    return shared;
  }

  @Override
  @SuppressWarnings("deprecation") // Netty's ServerBootstrap registers its connections this way.
  public ChannelFuture register(Channel channel) {
    if (!places.tryAcquire()) {
      return overflow.register(channel);
    }
    var _ = channel.closeFuture().addListener(_ -> places.release());
    return shared.register(channel);
  }

  /// Returns the shared loop, which also accepts the connections.
  @Override
  public IoEventLoop next() {
    return shared;
  }
}
