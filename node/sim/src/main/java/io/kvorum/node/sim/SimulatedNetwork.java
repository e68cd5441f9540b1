package io.kvorum.node.sim;

import io.kvorum.node.core.raft.MemberId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.random.RandomGenerator;

/// Links between members that delay, lose, duplicate and reorder messages, and that break.
final class SimulatedNetwork {
  /// TCP's shortest retransmission timeout.
  private static final int RESEND_DELAY = 200;

  /// So many resends come without a back-off, as on the peers' sockets.
  private static final int MAX_RESENDS = 6;

  private record Link(MemberId from, MemberId to) implements Comparable<Link> {
    @Override
    public int compareTo(Link other) {
      return Comparator.comparing(Link::from).thenComparing(Link::to).compare(this, other);
    }
  }

  private static final class Line {
    final RandomGenerator random;
    long lastArrival;
    int extraDelay;
    double packetLoss;

    Line(RandomGenerator random) {
      this.random = random;
    }
  }

  private final EventQueue schedule;
  private final Randomness randomness;
  private final FaultProfile faultProfile;
  private final List<Link> cuts = new ArrayList<>();
  private final Map<Link, Line> lines = new TreeMap<>();
  private boolean faultsEnded;

  SimulatedNetwork(EventQueue schedule, Randomness randomness, FaultProfile faultProfile) {
    this.schedule = schedule;
    this.randomness = randomness;
    this.faultProfile = faultProfile;
  }

  private Line line(Link link) {
    return lines.computeIfAbsent(
        link,
        _ ->
            new Line(
                randomness.stream(
                    Randomness.Purpose.LINK, link.from.value() * 1_000 + link.to.value())));
  }

  /// Delivers sooner or later, perhaps twice; or calls `lost`.
  void send(MemberId from, MemberId to, Runnable arrives, Runnable lost) {
    Link link = new Link(from, to);
    RandomGenerator random = line(link).random;
    if (!faultsEnded && random.nextDouble() < faultProfile.loss()) {
      lost.run();
      return;
    }
    transmit(link, arrives, lost);
    if (!faultsEnded && random.nextDouble() < faultProfile.duplication()) {
      transmit(link, arrives, () -> {});
    }
  }

  private void transmit(Link link, Runnable arrives, Runnable lost) {
    Line line = line(link);
    long delay = line.random.nextInt(1, faultsEnded ? 5 : faultProfile.maxDelay());
    delay += line.extraDelay;
    for (int i = 0;
        i < MAX_RESENDS && line.packetLoss > 0 && line.random.nextDouble() < line.packetLoss;
        i++) {
      delay += RESEND_DELAY;
    }
    if (faultProfile.orderedLinks()) {
      long arrival = Math.max(line.lastArrival + 1, schedule.now() + delay);
      line.lastArrival = arrival;
      delay = arrival - schedule.now();
    }
    schedule.in(delay, () -> (cuts.contains(link) ? lost : arrives).run());
  }

  /// Slows one direction down. A lost packet is sent again, and holds up those behind it.
  void degrade(MemberId from, MemberId to, int extraDelay, double packetLoss) {
    Line line = line(new Link(from, to));
    line.extraDelay = extraDelay;
    line.packetLoss = packetLoss;
  }

  /// Breaks one direction for a while.
  void cut(MemberId from, MemberId to, long duration) {
    Link link = new Link(from, to);
    cuts.add(link);
    schedule.in(duration, () -> cuts.remove(link));
  }

  /// Whether both directions between the two members work.
  boolean connects(MemberId one, MemberId other) {
    return !cuts.contains(new Link(one, other)) && !cuts.contains(new Link(other, one));
  }

  /// Ends all network faults: from now on, each message arrives soon and once.
  void endFaults() {
    faultsEnded = true;
    cuts.clear();
  }
}
