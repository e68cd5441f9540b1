package io.kvorum.node.server.cluster.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.core.raft.MemberId;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class LeaderSearchTest {
  private static final List<MemberId> PEERS = List.of(new MemberId(1), new MemberId(2));

  private final ArrayDeque<CompletableFuture<Boolean>> questions = new ArrayDeque<>();
  private int losses;
  private int confirmations;
  private final LeaderSearch search =
      new LeaderSearch(
          _ -> {
            questions.add(new CompletableFuture<>());
            return questions.getLast();
          },
          () -> confirmations++,
          () -> losses++);

  @Test
  void leader_countsUntilItFailsToAnswer() {
    search.ask(PEERS);
    search.ask(PEERS);
    questions.remove().complete(true);
    questions.remove().cancel(false);
    assertThat(search.found()).isEqualTo(PEERS.getFirst());

    search.ask(PEERS);
    questions.remove().cancel(false);
    assertThat(questions).isEmpty();
    assertThat(search.found()).isEqualTo(MemberId.NONE);
    assertThat(losses).isOne();
    assertThat(confirmations).isOne();
  }

  @Test
  void answerAfterTheEnd_isIgnored() {
    search.ask(PEERS);
    search.end();
    questions.remove().complete(true);
    assertThat(search.found()).isEqualTo(MemberId.NONE);
    assertThat(confirmations).isZero();
  }
}
