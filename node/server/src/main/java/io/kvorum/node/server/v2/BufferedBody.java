package io.kvorum.node.server.v2;

import io.kvorum.node.runtime.http.HttpReply;
import io.kvorum.node.runtime.http.HttpRequestHandler;
import io.kvorum.node.runtime.http.UploadMemory;
import java.io.ByteArrayOutputStream;

/// A request whose body is read completely before it is handled. A large body first waits for
/// memory.
abstract class BufferedBody implements HttpRequestHandler {

  /// The timeout for reading a body.
  private static final long BODY_MILLIS = 60_000;

  /// A body up to this length is not charged to [UploadMemory].
  private static final int FREE_BYTES = 64 * 1024;

  protected final HttpReply reply;
  private final Limits limits;
  private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
  private final Runnable granted;
  private Reservation room = Reservation.NONE;
  private boolean over;

  /// The state of the request's reservation for a large body.
  private enum Reservation {
    NONE,
    WAITING,
    TAKEN
  }

  /// @param maxBytes the size limit of one body
  record Limits(int maxBytes, UploadMemory room) {}

  protected BufferedBody(HttpReply reply, Limits limits) {
    this.reply = reply;
    this.limits = limits;
    this.granted = () -> reply.loop().execute(this::memoryGranted);
  }

  /// Starts reading. Call it after construction.
  void read() {
    reply.bodyWithin(BODY_MILLIS);
    reply.readMore();
  }

  /// Called with the complete body.
  protected abstract void whole(byte[] body);

  /// Called if the body exceeds the size limit.
  protected abstract void tooLong();

  /// Called if the client disconnects before the response.
  protected void left() {}

  @Override
  public boolean outlivesInput() {
    return true;
  }

  @Override
  public void piece(byte[] piece) {
    if (over) {
      return;
    }
    bytes.writeBytes(piece);
    if (bytes.size() > limits.maxBytes()) {
      over = true;
      releaseMemory();
      tooLong();
    } else if (bytes.size() > FREE_BYTES && room == Reservation.NONE) {
      room = Reservation.WAITING;
      reply.bodyWithin(0);
      limits.room().take(limits.maxBytes(), granted);
    } else {
      reply.readMore();
    }
  }

  private void memoryGranted() {
    if (room == Reservation.WAITING) {
      room = Reservation.TAKEN;
      read();
    }
  }

  private void releaseMemory() {
    if (room == Reservation.TAKEN
        || (room == Reservation.WAITING && !limits.room().leave(granted))) {
      limits.room().give(limits.maxBytes());
    }
    room = Reservation.NONE;
  }

  @Override
  public void bodyEnded() {
    if (!over) {
      over = true;
      releaseMemory();
      reply.bodyWithin(0);
      whole(bytes.toByteArray());
    }
  }

  @Override
  public void gone() {
    if (!over) {
      over = true;
      releaseMemory();
    }
    left();
  }

  @Override
  public void drain() {
    // The request ends within its timeout anyway.
  }
}
