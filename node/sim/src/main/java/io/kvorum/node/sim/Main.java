package io.kvorum.node.sim;

import java.util.List;
import java.util.SplittableRandom;

/// The simulator's command line: runs many new seeds, or replays one.
public final class Main {
  private static final int VIOLATED = 3;
  private static final int WRONG_FLAG = 2;
  private static final long DEFAULT_SEEDS = 1_000;

  private long seeds = -1;
  private long seconds = -1;
  private long from = -1;
  private long only = -1;
  private PlantedBug bug = PlantedBug.NONE;

  private Main() {}

  public static void main(String[] args) {
    int code = new Main().run(List.of(args));
    System.out.flush();
    System.exit(code);
  }

  private int run(List<String> args) {
    if (args.contains("--help") || args.contains("-h")) {
      System.out.print(usage());
      return 0;
    }
    try {
      read(args);
    } catch (IllegalArgumentException wrong) {
      System.err.println("kvorum sim: " + wrong.getMessage() + "; see --help");
      return WRONG_FLAG;
    }
    return soak() ? 0 : VIOLATED;
  }

  private static String usage() {
    List<String> bugs =
        List.of(PlantedBug.values()).stream()
            .filter(bug -> bug != PlantedBug.NONE)
            .map(PlantedBug::name)
            .toList();
    return """
    Usage: ./kvorum sim [--seeds N] [--seconds S] [--from SEED] [--seed SEED] [--bug NAME]

    Simulates whole clusters, each from a seed, under faults: lost and reordered messages, partitions,
    power losses, failing disks, pauses, membership changes. Checks safety at every step, liveness when
    the faults end, and that the clients' histories are linearizable. Exits with 0 on success,
    3 on a violation, 2 on a usage error.

      --seeds N       runs N seeds (no limit with --seconds, else %d)
      --seconds S     stops after S seconds
      --from SEED     the first seed (default: a random one)
      --seed SEED     runs only this seed; shrinks a violation and prints its timeline
      --bug NAME      plants a bug, to show that the checks find it:
                      %s
    """
        .formatted(DEFAULT_SEEDS, String.join("\n                  ", bugs));
  }

  private void read(List<String> args) {
    for (int i = 0; i < args.size(); i += 2) {
      String flag = args.get(i);
      if (!List.of("--seeds", "--seconds", "--from", "--seed", "--bug").contains(flag)) {
        throw new IllegalArgumentException("unknown flag " + flag);
      }
      if (i + 1 == args.size()) {
        throw new IllegalArgumentException(flag + " needs a value");
      }
      set(flag, args.get(i + 1));
    }
  }

  private void set(String flag, String value) {
    switch (flag) {
      case "--seeds" -> seeds = number(flag, value);
      case "--seconds" -> seconds = number(flag, value);
      case "--from" -> from = number(flag, value);
      case "--seed" -> only = number(flag, value);
      default -> bug = bug(value);
    }
  }

  private static long number(String flag, String value) {
    if (!value.matches("\\d{1,18}")) {
      throw new IllegalArgumentException(
          "%s needs a non-negative integer, not \"%s\"".formatted(flag, value));
    }
    return Long.parseLong(value);
  }

  private static PlantedBug bug(String value) {
    for (PlantedBug known : PlantedBug.values()) {
      if (known.name().equals(value)) {
        return known;
      }
    }
    throw new IllegalArgumentException("unknown bug \"%s\"".formatted(value));
  }

  private boolean soak() {
    var soak = new Soak(bug, System::nanoTime, System.out);
    if (only >= 0) {
      return soak.run(only, new Soak.Limits(1, Long.MAX_VALUE));
    }
    long first = from >= 0 ? from : new SplittableRandom().nextLong(1L << 40);
    System.out.println("from seed " + first);
    long most = seeds >= 0 ? seeds : seconds >= 0 ? Long.MAX_VALUE : DEFAULT_SEEDS;
    return soak.run(first, new Soak.Limits(most, seconds >= 0 ? seconds : Long.MAX_VALUE));
  }
}
