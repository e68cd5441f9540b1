package io.kvorum.bench.compare;

import java.util.List;
import java.util.function.Consumer;

/// Cases that share a cluster.
///
/// @param setUp starts and fills that cluster
record Scenario(Schedule schedule, int members, Consumer<Contender> setUp, List<Case> cases) {

  enum Schedule {
    /// The clusters of all systems live through alternating rounds.
    ROUNDS,
    /// The same, after rounds that are not measured.
    WARM_ROUNDS,
    /// One system after the other runs all cases once.
    ONCE
  }

  record Case(String name, Consumer<Contender> measure) {
    boolean isIn(String group) {
      return (name + "/").startsWith(group + "/");
    }
  }

  /// A case that starts its own cluster, and runs once.
  static Scenario once(String name, int members, Consumer<Contender> measure) {
    return new Scenario(Schedule.ONCE, members, _ -> {}, List.of(new Case(name, measure)));
  }

  static Scenario rounds(
      String name, int members, Consumer<Contender> setUp, Consumer<Contender> measure) {
    return new Scenario(Schedule.ROUNDS, members, setUp, List.of(new Case(name, measure)));
  }

  Scenario only(List<String> groups) {
    return new Scenario(
        schedule,
        members,
        setUp,
        cases.stream().filter(each -> groups.stream().anyMatch(each::isIn)).toList());
  }
}
