package io.kvorum.node.transport.http;

import io.kvorum.node.transport.limits.Permit;
import io.kvorum.node.transport.limits.Upload;
import java.io.ByteArrayOutputStream;

/// A request whose body is read completely before it is handled. A large body first waits for
/// memory.
public abstract class BufferedBody implements HttpRequestHandler {

  private static final long BODY_MILLIS = 60_000;

  protected final HttpReply reply;
  private final int maxBytes;
  private final Upload upload;
  private ByteArrayOutputStream bytes = new ByteArrayOutputStream();
  private boolean over;

  /// @param maxBytes the size limit of the body
  protected BufferedBody(HttpReply reply, int maxBytes) {
    this.reply = reply;
    this.maxBytes = maxBytes;
    this.upload = new Upload(reply.memory());
  }

  /// Starts reading. Call it after construction.
  public final void read() {
    reply.bodyWithin(BODY_MILLIS);
    reply.readMore();
  }

  /// Called with the complete body.
  protected abstract void whole(byte[] body);

  /// Called if the body exceeds the size limit.
  protected abstract void tooLong();

  /// The response if the body has waited too long for memory.
  protected HttpAnswer busy() {
    return HttpAnswer.text(503, "too many requests\n");
  }

  /// Called if the client disconnects before the response.
  protected void left() {}

  @Override
  public boolean outlivesInput() {
    return true;
  }

  @Override
  public final void chunk(byte[] chunk) {
    if (over) {
      return;
    }
    upload.arrived(chunk.length);
    bytes.writeBytes(chunk);
    reply.maybeExtendBodyTimeout(BODY_MILLIS, bytes.size(), chunk.length);
    if (bytes.size() > maxBytes) {
      end();
      tooLong();
    } else if (bytes.size() <= Permit.SMALL_BYTES
        || upload.mayRead(maxBytes, this::read, this::giveUp)) {
      reply.readMore();
    } else {
      reply.bodyWithin(0);
    }
  }

  @Override
  public void bodyEnded() {
    if (!over) {
      byte[] body = bytes.toByteArray();
      end();
      reply.bodyWithin(0);
      whole(body);
    }
  }

  @Override
  public void gone() {
    end();
    left();
  }

  @Override
  public void drain() {
    // The request ends within its timeout anyway.
  }

  private void giveUp() {
    end();
    reply.answer(busy());
  }

  private void end() {
    over = true;
    bytes = new ByteArrayOutputStream(0);
    upload.release();
  }
}
