package io.kvorum.node.transport.limits;

import io.kvorum.node.net.background.Timers;
import org.jspecify.annotations.Nullable;

/// The memory of one request while it arrives, and until it is answered. A small request is only
/// counted. A large one has a permit, and stays unread while it waits for that. It is confined to
/// the connection's event loop.
///
/// A request that arrives slowly yields its permit, and only what has come is counted. It needs a
/// new one before it is parsed.
///
/// The call's work has another [Permit]. That gives back all it has when it waits, while the
/// request stays in memory.
public final class Upload {
  /// How often a request is in memory: as it was received, parsed, proposed and applied.
  public static final int COPIES = 4;

  /// How long a complete request keeps its permit. Then it is only counted, as a call may never
  /// end.
  private static final long RESERVED_MILLIS = 10_000;

  private final ConnectionMemory connection;
  private @Nullable Permit permit;
  private Timers.@Nullable Timer expiry;
  private Timers.@Nullable Timer paceCheck;
  private long length;
  private long kept;
  private long awaited;

  public Upload(ConnectionMemory connection) {
    this.connection = connection;
  }

  /// Whether the request may be read now, if it has up to this length. If not, one of the callbacks
  /// runs later, unless it is released first.
  public boolean mayRead(long maxLength, Runnable onGrant, Runnable onDeadline) {
    if (maxLength <= Permit.SMALL_BYTES || permit != null) {
      return permit == null || awaited > 0;
    }
    long bytes = COPIES * maxLength;
    expect(0);
    Permit room = connection.permit();
    permit = room;
    if (room.tryAcquire(bytes)) {
      granted(bytes);
      return true;
    }
    room.await(
        bytes,
        () -> {
          granted(bytes);
          onGrant.run();
        },
        onDeadline);
    return false;
  }

  private void granted(long bytes) {
    keep(0);
    expect(bytes);
    checkPaceLater();
  }

  private void checkPaceLater() {
    long least = length + awaited / COPIES / 10;
    paceCheck =
        connection.schedule(
            () -> {
              if (length >= least) {
                checkPaceLater();
              } else {
                closePermit();
                keep(length);
              }
            },
            ConnectionMemory.SLOW_TICKS * ConnectionMemory.TICK_MILLIS);
  }

  /// Whether it was too slow and lost its permit. It must then pass [#mayRead] again.
  public boolean hasYielded() {
    return permit == null && awaited > 0;
  }

  private void endArrival() {
    if (paceCheck != null) {
      paceCheck.cancel();
      paceCheck = null;
      expect(0);
    }
  }

  private void closePermit() {
    if (permit != null) {
      permit.close();
      permit = null;
    }
  }

  private void expect(long bytes) {
    connection.expect(bytes - awaited);
    awaited = bytes;
  }

  private void keep(long bytes) {
    connection.keep(bytes - kept);
    kept = bytes;
  }

  /// Counts a chunk of the request.
  public void arrived(long bytes) {
    length += bytes;
    if (awaited > 0) {
      connection.moved(COPIES * bytes);
    }
    if (awaited == 0 || hasYielded()) {
      keep(kept + bytes);
    }
  }

  /// Notes that the whole request has arrived, and releases what it does not need.
  public void completed() {
    if (permit != null && expiry == null) {
      if (COPIES * length < awaited) {
        permit.shrinkTo(COPIES * length);
      }
      endArrival();
      connection.countArrived(1);
      expiry = connection.schedule(this::expire, RESERVED_MILLIS);
    }
  }

  private void expire() {
    long bytes = length;
    release();
    keep(bytes);
  }

  /// The received bytes that are counted here already.
  public long reservedBytes() {
    return permit == null && !hasYielded() ? 0 : length;
  }

  /// Gives the memory back. The next request can follow.
  public void release() {
    length = 0;
    keep(0);
    endArrival();
    closePermit();
    if (expiry != null) {
      connection.countArrived(-1);
      expiry.cancel();
      expiry = null;
    }
  }
}
