package io.kvorum.localkube.kubelet;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.spdy.DefaultSpdyDataFrame;
import io.netty.handler.codec.spdy.DefaultSpdySynReplyFrame;
import io.netty.handler.codec.spdy.SpdyDataFrame;
import io.netty.handler.codec.spdy.SpdyFrame;
import io.netty.handler.codec.spdy.SpdyFrameCodec;
import io.netty.handler.codec.spdy.SpdyGoAwayFrame;
import io.netty.handler.codec.spdy.SpdyPingFrame;
import io.netty.handler.codec.spdy.SpdyRstStreamFrame;
import io.netty.handler.codec.spdy.SpdySynStreamFrame;
import io.netty.handler.codec.spdy.SpdyVersion;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The server's side of a SPDY connection, on which the client opens streams. Netty encodes and
/// decodes the frames.
///
/// Kubernetes uses SPDY without flow control. So nothing is queued here: a slow receiver blocks the
/// connection, and TCP holds the sender back.
final class SpdyConnection {

  private static final Logger LOG = LoggerFactory.getLogger(SpdyConnection.class);

  private static final int READ_BYTES = 32 << 10;
  private static final String STREAM_TYPE = "streamtype";

  /// Takes each new stream. The connection reads no frames meanwhile.
  @FunctionalInterface
  interface Acceptor {
    void accept(Stream stream) throws IOException;
  }

  /// Where the client's data on a stream goes.
  ///
  /// @param end runs when the client has sent all its data
  /// @param abort runs when the client gives up the stream or the connection
  record Receiver(OutputStream data, Closeable end, Closeable abort) {}

  /// One stream. What is written to it goes to the client.
  final class Stream extends OutputStream {
    private final SpdySynStreamFrame opening;

    private Stream(SpdySynStreamFrame opening) {
      this.opening = opening;
    }

    /// Its part in Kubernetes' protocol, such as `stdin` or `error`.
    String type() {
      return header(STREAM_TYPE);
    }

    /// The value of a header, whose name is in lower case; "" if there is none.
    String header(String name) {
      return opening.headers().get(name, "").toString();
    }

    /// Without a receiver, the client's data is dropped.
    void receiveInto(Receiver receiver) {
      receivers.put(opening.streamId(), receiver);
    }

    @Override
    public void write(int oneByte) throws IOException {
      write(new byte[] {(byte) oneByte}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      ByteBuf content = Unpooled.wrappedBuffer(bytes, offset, length);
      send(new DefaultSpdyDataFrame(opening.streamId(), content));
    }

    @Override
    public void close() throws IOException {
      receivers.remove(opening.streamId());
      send(new DefaultSpdyDataFrame(opening.streamId()).setLast(true));
    }
  }

  private final InputStream in;
  private final OutputStream out;
  private final Map<Integer, Receiver> receivers = new ConcurrentHashMap<>();

  /// Each direction has a codec of its own, because a codec is not thread-safe.
  private final EmbeddedChannel decoder = codec();

  private final EmbeddedChannel encoder = codec();

  SpdyConnection(InputStream in, OutputStream out) {
    this.in = in;
    this.out = out;
  }

  private static EmbeddedChannel codec() {
    var channel = new EmbeddedChannel(new SpdyFrameCodec(SpdyVersion.SPDY_3_1));
    channel.config().setAllocator(new UnpooledByteBufAllocator(/* preferDirect= */ false));
    return channel;
  }

  /// Reads frames until the client ends the connection.
  void serve(Acceptor acceptor) throws IOException {
    try {
      byte[] buffer = new byte[READ_BYTES];
      for (int length = in.read(buffer); length >= 0; length = in.read(buffer)) {
        decoder.writeInbound(Unpooled.copiedBuffer(buffer, 0, length));
        for (Object frame = decoder.readInbound(); frame != null; frame = decoder.readInbound()) {
          if (frame instanceof SpdyGoAwayFrame) {
            return;
          }
          handle(frame, acceptor);
        }
      }
    } finally {
      receivers.keySet().forEach(this::abort);
      decoder.finishAndReleaseAll();
    }
  }

  private void handle(Object frame, Acceptor acceptor) throws IOException {
    switch (frame) {
      case SpdySynStreamFrame opening -> acceptor.accept(open(opening));
      case SpdyDataFrame data -> deliver(data);
      case SpdyRstStreamFrame reset -> abort(reset.streamId());
      case SpdyPingFrame ping -> send(ping);
      default -> LOG.debug("ignoring the frame {}", frame);
    }
  }

  private Stream open(SpdySynStreamFrame opening) throws IOException {
    var stream = new Stream(opening);
    var reply = new DefaultSpdySynReplyFrame(opening.streamId());
    // Netty would leave out an empty block of headers, which Go's client insists on.
    reply.headers().add(STREAM_TYPE, stream.type());
    send(reply);
    return stream;
  }

  private void deliver(SpdyDataFrame frame) {
    byte[] bytes = ByteBufUtil.getBytes(frame.content());
    frame.release();
    Receiver receiver = receivers.get(frame.streamId());
    if (receiver == null) {
      return;
    }
    try {
      receiver.data().write(bytes);
      receiver.data().flush();
      if (frame.isLast()) {
        receiver.end().close();
      }
    } catch (IOException _) {
      // The receiver takes no more, as a process that has closed its input.
      abort(frame.streamId());
    }
  }

  private void abort(int streamId) {
    Receiver receiver = receivers.remove(streamId);
    try {
      if (receiver != null) {
        receiver.abort().close();
      }
    } catch (IOException e) {
      LOG.debug("cannot close the receiver of the stream {}", streamId, e);
    }
  }

  private synchronized void send(SpdyFrame frame) throws IOException {
    encoder.writeOutbound(frame);
    ByteBuf encoded = encoder.readOutbound();
    byte[] bytes = ByteBufUtil.getBytes(encoded);
    encoded.release();
    out.write(bytes);
  }
}
