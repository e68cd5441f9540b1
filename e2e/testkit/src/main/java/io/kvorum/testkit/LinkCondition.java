package io.kvorum.testkit;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/// The state of the link in one direction. Bytes pass normally, are delayed or throttled, or are
/// held until the link recovers, as TCP does during packet loss.
public final class LinkCondition {

  private static final int PACKET_BYTES = 1_448;

  /// Linux sends a lost packet again this long after its acknowledgment was due.
  private static final Duration RETRANSMISSION = Duration.ofMillis(200);

  /// How far a sender may be ahead of the link. It covers the time that a thread oversleeps.
  private static final long BUFFER_NANOS = 5_000_000;

  /// The bytes a second that all connections share; 0 for no limit.
  private final long capacity;

  private final AtomicLong freeAtNanos = new AtomicLong(System.nanoTime());

  private boolean held;
  private int maxBytes = Integer.MAX_VALUE;
  private volatile long delayMillis;

  /// Of each connection; 0 for as many as come.
  private volatile long bytesPerSecond;

  private long passed;
  private Duration roundTrip;
  private int packetsPerLoss = Integer.MAX_VALUE;
  private int packetsSinceLoss;

  public LinkCondition() {
    this(Duration.ZERO, 0);
  }

  LinkCondition(Duration roundTrip, long capacity) {
    this.roundTrip = roundTrip;
    this.capacity = capacity;
  }

  boolean hasCapacity() {
    return capacity > 0;
  }

  public synchronized void hold() {
    held = true;
  }

  /// A larger packet never arrives, and holds up its connection.
  public synchronized void losePacketsOver(int bytes) {
    maxBytes = bytes;
  }

  public void delay(long millis) {
    delayMillis = millis;
  }

  public void limit(long bytes) {
    bytesPerSecond = bytes;
  }

  /// Unlike a delay, distance does not keep the next bytes from leaving.
  public synchronized void lengthen(Duration roundTrip, int packetsPerLoss) {
    this.roundTrip = roundTrip;
    this.packetsPerLoss = packetsPerLoss;
  }

  /// How long the next bytes are under way. TCP turns a loss into a delay.
  synchronized Duration nextTransit(int bytes) {
    if (roundTrip.isZero()) {
      return Duration.ZERO;
    }
    packetsSinceLoss += Math.ceilDiv(bytes, PACKET_BYTES);
    boolean lost = packetsSinceLoss >= packetsPerLoss;
    packetsSinceLoss %= packetsPerLoss;
    return roundTrip.dividedBy(2).plus(lost ? roundTrip.plus(RETRANSMISSION) : Duration.ZERO);
  }

  /// How many bytes have come to the other end.
  public synchronized long passed() {
    return passed;
  }

  /// All that was done to the way is undone.
  public synchronized void open() {
    held = false;
    maxBytes = Integer.MAX_VALUE;
    roundTrip = Duration.ZERO;
    delayMillis = 0;
    bytesPerSecond = 0;
    notifyAll();
  }

  /// Returns when so many bytes may go on.
  void pass(int bytes) throws InterruptedException {
    long nanos = TimeUnit.MILLISECONDS.toNanos(delayMillis);
    long rate = bytesPerSecond;
    if (rate > 0) {
      nanos += TimeUnit.SECONDS.toNanos(bytes) / rate;
    }
    if (hasCapacity()) {
      long now = System.nanoTime();
      long sending = TimeUnit.SECONDS.toNanos(bytes) / capacity;
      nanos += freeAtNanos.updateAndGet(free -> Math.max(free, now) + sending) - now - BUFFER_NANOS;
    }
    if (nanos > 0) {
      Pacing.pause(Duration.ofNanos(nanos));
    }
    synchronized (this) {
      while (held || bytes > maxBytes) {
        wait();
      }
      passed += bytes;
    }
  }
}
