package io.kvorum.node.net.dns;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.random.RandomGenerator;

/// Where a service is: what one SRV record says. The host has no dot at its end.
public record SrvTarget(int priority, int weight, int port, String host)
    implements Comparable<SrvTarget> {

  private static final Comparator<SrvTarget> ORDER =
      Comparator.comparingInt(SrvTarget::priority)
          .thenComparing(SrvTarget::host)
          .thenComparingInt(SrvTarget::port)
          .thenComparingInt(SrvTarget::weight);

  /// Reads `priority weight port host.`, as the JDK writes a record.
  ///
  /// @throws IllegalArgumentException when it is something else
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

  /// As a client should try them: the lowest priority first, and among equals one with twice the
  /// weight comes first twice as often.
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

  /// One of several; those without weight come up now and then, too.
  private static SrvTarget drawn(List<SrvTarget> targets, RandomGenerator random) {
    int ticket = random.nextInt(targets.stream().mapToInt(target -> target.weight() + 1).sum());
    for (SrvTarget target : targets) {
      ticket -= target.weight() + 1;
      if (ticket < 0) {
        return target;
      }
    }
    throw new IllegalStateException("a ticket nobody sold");
  }

  @Override
  public int compareTo(SrvTarget other) {
    return ORDER.compare(this, other);
  }
}
