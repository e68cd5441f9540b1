package io.kvorum.node.server.archive;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.core.raft.Membership;
import java.util.Arrays;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

final class ClockPollTest {
  private static final long NOW = 1_800_000_000_000L;
  private static final long FAR = 1_000_000_000L;

  @Test
  void oneWrongClock_inAnyOrder_doesNotCount() {
    for (long wrong : List.of(NOW - FAR, NOW + FAR)) {
      assertThat(time(wrong, NOW, NOW)).hasValue(NOW);
      assertThat(time(NOW, wrong, NOW)).hasValue(NOW);
    }
  }

  @Test
  void twoThatAgree_doNotWaitForTheThird() {
    assertThat(time(NOW + 5, NOW)).hasValue(NOW + 5);
  }

  @Test
  void twoThatDiffer_giveTheLaterTime() {
    assertThat(time(NOW - FAR, NOW, null)).hasValue(NOW);
  }

  @Test
  void minority_givesNoTime() {
    assertThat(time(NOW, null, null)).isEmpty();
  }

  private static OptionalLong time(@Nullable Long... answers) {
    List<MemberId> voters = List.of(new MemberId(1), new MemberId(2), new MemberId(3));
    var poll = new ClockPoll(Membership.of(voters, List.of()));
    Arrays.stream(answers).forEach(poll::add);
    return poll.result().resultNow();
  }
}
