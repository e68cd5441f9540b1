package io.kvorum.bench.workloads;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.Golden;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class RankingTest {

  private static final Outcome.Phase SET_UP =
      new Outcome.Phase(Step.PUT, 5_000, 1_000, 5_000, 100, 0);
  private static final Outcome ETCD = list(40, 40, 0, 7);
  private static final Outcome FAILED =
      new Outcome(List.of(SET_UP), Optional.of("in list: too large"), false);
  private static final Outcome DIED =
      new Outcome(List.of(SET_UP), Optional.of("in list: exit 137\nits log"), true);

  private static Outcome list(double cpuMillis, double wallMillis, double megabytes, long digest) {
    return new Outcome(
        List.of(SET_UP, new Outcome.Phase(Step.LIST, cpuMillis, 0, wallMillis, megabytes, digest)),
        Optional.empty(),
        false);
  }

  private static Ranking.Row row(String name, Outcome... outcomes) {
    return new Ranking.Row(new Workload(name, List.of(Step.PUT, Step.LIST)), List.of(outcomes));
  }

  @Test
  void theWorstComeFirst() {
    var ranking = new Ranking(List.of("etcd", "kvorum"));
    ranking.add(row("noise", list(1, 1, 0, 7), list(15, 15, 0.5, 7)));
    ranking.add(row("neither-serves", FAILED, FAILED));
    ranking.add(row("writes", ETCD, list(40, 40, 50, 7)));
    ranking.add(row("cliff-after-long-set-up", ETCD, list(400, 60, 0, 7)));
    ranking.add(row("waits-in-both-attempts", ETCD, list(900, 800, 0, 7).and(list(40, 900, 0, 7))));
    assertThat(ranking.lastSystemServedAll()).isTrue();
    ranking.add(row("differs", ETCD, list(40, 40, 0, 8)));
    ranking.add(row("fails-in-second-attempt", ETCD, ETCD.and(FAILED)));
    ranking.add(row("both-die", DIED, DIED));
    assertThat(ranking.lastSystemServedAll()).isFalse();
    Golden.file(Path.of("src/test/resources/golden/ranking.txt"), ranking.text("bench"));
  }

  @Test
  void anotherAttemptHidesNoFailure() {
    Outcome slow = list(400, 40, 0, 7);
    assertThat(row("", ETCD, ETCD, slow).deservesAnotherAttempt()).isTrue();
    assertThat(row("", ETCD, FAILED, slow).deservesAnotherAttempt()).isFalse();
  }
}
