package io.kvorum.suite.faults;

import io.kvorum.testkit.Pacing;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/// The state of the link from one member to another. Bytes pass normally, are delayed or throttled,
/// or are held until the link recovers, as TCP does during packet loss.
final class LinkCondition {

  private static final int PACKET_BYTES = 1_448;

  /// Linux sends a lost packet again this long after its acknowledgment was due.
  private static final Duration RETRANSMISSION = Duration.ofMillis(200);

  private boolean held;
  private int maxBytes = Integer.MAX_VALUE;
  private volatile long delayMillis;

  /// 0 for as many as come.
  private volatile long bytesPerSecond;

  private long passed;
  private Duration roundTrip = Duration.ZERO;
  private int packetsPerLoss;
  private int packetsSinceLoss;

  synchronized void hold() {
    held = true;
  }

  /// A larger packet never arrives, and holds up its connection.
  synchronized void losePacketsOver(int bytes) {
    maxBytes = bytes;
  }

  void delay(long millis) {
    delayMillis = millis;
  }

  void limit(long bytes) {
    bytesPerSecond = bytes;
  }

  /// Unlike a delay, distance does not keep the next bytes from leaving.
  synchronized void lengthen(Duration roundTrip, int packetsPerLoss) {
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
  synchronized long passed() {
    return passed;
  }

  /// All that was done to the way is undone.
  synchronized void open() {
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
