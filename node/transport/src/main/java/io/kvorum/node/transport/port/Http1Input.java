package io.kvorum.node.transport.port;

import io.kvorum.node.transport.limits.ConnectionMemory;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.websocketx.WebSocketFrame;
import java.util.ArrayDeque;

/// Counts the input of an HTTP/1.1 connection, whatever its route. Decoded requests can take thirty
/// times their length, so the decoder gets one small slice for each read that it asks for.
final class Http1Input extends ChannelDuplexHandler {
  /// The client has shut down its output. Netty's own event follows after the last slice.
  enum Shutdown {
    RECEIVED
  }

  private static final int SLICE_BYTES = 4 << 10;
  private static final int SLICE_LINES = 32;

  /// The memory of a decoded line beyond its text.
  private static final int LINE_BYTES = 160;

  /// The copies of a request's head: in the decoder's buffer, in the call, and in its route.
  private static final int HEAD_COPIES = 3;

  private final ConnectionMemory memory;
  private final ArrayDeque<ByteBuf> unread = new ArrayDeque<>();

  /// The memory of the slices that may still be in the decoder, and of the last of them.
  private long decodingBytes;

  private long lastSliceBytes;

  /// The largest head or WebSocket frame so far, because the decoder's buffer never shrinks.
  private long headBytes;

  private boolean isWanted;
  private boolean isFeeding;
  private boolean ended;

  Http1Input(ConnectionMemory memory) {
    this.memory = memory;
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    var bytes = (ByteBuf) message;
    unread.add(bytes);
    memory.keep(bytes.capacity());
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext ctx) {
    if (isWanted) {
      read(ctx);
    }
  }

  @Override
  public void read(ChannelHandlerContext ctx) {
    isWanted = true;
    if (isFeeding) {
      return;
    }
    if (!unread.isEmpty()) {
      isFeeding = true;
      LoopRounds rounds = LoopRounds.ofClients(ctx.executor());
      ctx.executor().execute(() -> rounds.take(memory.flow(), () -> feed(ctx)));
    } else if (!ended) {
      // Netty's epoll transport throws on a read after the end.
      ctx.read();
    }
  }

  private void feed(ChannelHandlerContext ctx) {
    if (!ctx.channel().isActive()) {
      return;
    }
    isWanted = false;
    ctx.fireChannelRead(nextSlice()).fireChannelReadComplete();
    maybeEnd(ctx);
    isFeeding = false;
    channelReadComplete(ctx);
  }

  /// Returns the next slice as a copy, so that a few bytes do not keep a large buffer alive.
  private ByteBuf nextSlice() {
    ByteBuf bytes = unread.getFirst();
    int limit = Math.min(bytes.writerIndex(), bytes.readerIndex() + SLICE_BYTES);
    int end = bytes.readerIndex();
    long lines = 0;
    for (; end < limit && lines < SLICE_LINES; lines++) {
      int lineFeed = bytes.indexOf(end, limit, (byte) '\n');
      end = lineFeed < 0 ? limit : lineFeed + 1;
    }
    ByteBuf slice = bytes.readBytes(end - bytes.readerIndex());
    if (!bytes.isReadable()) {
      memory.keep(-bytes.capacity());
      unread.remove().release();
    }
    // The decoder's buffers grow by doubling.
    lastSliceBytes = 2L * slice.readableBytes() + lines * LINE_BYTES;
    decodingBytes += lastSliceBytes;
    memory.keep(lastSliceBytes);
    return slice;
  }

  /// Notes that a message has left the decoder.
  void taken(Object message) {
    long before = headBytes + decodingBytes;
    if (message instanceof HttpRequest request) {
      long length = request.uri().length();
      for (var header : request.headers()) {
        length += header.getKey().length() + (long) header.getValue().length();
      }
      headBytes =
          Math.max(headBytes, HEAD_COPIES * length + (long) LINE_BYTES * request.headers().size());
    } else if (message instanceof WebSocketFrame frame) {
      headBytes = Math.max(headBytes, (long) HEAD_COPIES * frame.content().readableBytes());
    }
    memory.sawHead(headBytes);
    decodingBytes = lastSliceBytes;
    memory.keep(headBytes + decodingBytes - before);
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
    if (event instanceof ChannelInputShutdownEvent) {
      ended = true;
      ctx.fireUserEventTriggered(Shutdown.RECEIVED);
      maybeEnd(ctx);
    } else {
      ctx.fireUserEventTriggered(event);
    }
  }

  private void maybeEnd(ChannelHandlerContext ctx) {
    if (ended && unread.isEmpty()) {
      ctx.fireUserEventTriggered(ChannelInputShutdownEvent.INSTANCE);
    }
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext ctx) {
    unread.forEach(ByteBuf::release);
    unread.clear();
  }
}
