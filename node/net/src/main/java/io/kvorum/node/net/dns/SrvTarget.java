package io.kvorum.node.net.dns;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.random.RandomGenerator;

/// One SRV record. The host has no trailing dot.
public record SrvTarget(int priority, int weight, int port, String host)
    implements Comparable<SrvTarget> {

  private static final Comparator<SrvTarget> ORDER =
      Comparator.comparingInt(SrvTarget::priority)
          .thenComparing(SrvTarget::host)
          .thenComparingInt(SrvTarget::port)
          .thenComparingInt(SrvTarget::weight);

  /// Parses `priority weight port host.`, the JDK's format of a record.
  ///
  /// @throws IllegalArgumentException if it is malformed
  static SrvTarget parse(String record) {
    String[] words = record.strip().split("\\s+", -1);
    if (words.length != 4) {
      throw new IllegalArgumentException("no SRV record: " + record);
    }
    String host = words[3];
    return new SrvTarget(
        Integer.parseInt(words[0]),
        Integer.parseInt(words[1]),
        Integer.parseInt(words[2]),
        host.endsWith(".") ? host.substring(0, host.length() - 1) : host);
  }

  /// Orders targets for a client: by ascending priority, and randomly by weight within a priority.
  public static List<SrvTarget> shuffled(List<SrvTarget> targets, RandomGenerator random) {
    var left = new ArrayList<>(targets);
    left.sort(null);
    var shuffled = new ArrayList<SrvTarget>();
    while (!left.isEmpty()) {
      int priority = left.getFirst().priority();
      List<SrvTarget> equals =
          left.stream().filter(target -> target.priority() == priority).toList();
      SrvTarget next = drawn(equals, random);
      left.remove(next);
      shuffled.add(next);
    }
    return shuffled;
  }

  /// Picks a target randomly by weight. One with weight zero is still picked occasionally.
  private static SrvTarget drawn(List<SrvTarget> targets, RandomGenerator random) {
    int ticket = random.nextInt(targets.stream().mapToInt(target -> target.weight() + 1).sum());
    for (SrvTarget target : targets) {
      ticket -= target.weight() + 1;
      if (ticket < 0) {
        return target;
      }
    }
    throw new IllegalStateException("the weights select no target");
  }

  @Override
  public int compareTo(SrvTarget other) {
    return ORDER.compare(this, other);
  }
}
