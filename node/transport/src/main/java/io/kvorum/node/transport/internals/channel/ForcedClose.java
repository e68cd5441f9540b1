package io.kvorum.node.transport.internals.channel;

import io.netty.channel.Channel;

/// Closes a connection at once, where [Channel#close()] would fail or wait.
public final class ForcedClose {

  private ForcedClose() {}

  /// Closes a channel that has no event loop yet.
  public static void beforeRegistration(Channel channel) {
    channel.unsafe().closeForcibly();
  }

  /// Closes a channel without asking its handlers. Call it on the channel's event loop.
  public static void bypassingHandlers(Channel channel) {
    channel.unsafe().close(channel.voidPromise());
  }
}
