package io.kvorum.node.server.cluster.revisionclock;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.core.raft.Membership;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicLong;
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

  @Test
  void ownClock_followsAJumpAheadAndItsCorrection_butNoJumpBack() {
    var wall = new AtomicLong(NOW);
    var nanos = new AtomicLong();
    var clock = new SteadyClock(wall::get, nanos::get);
    nanos.set(5_000_000);

    wall.set(NOW + FAR);
    assertThat(clock.unixMillis()).isEqualTo(NOW + FAR);
    wall.set(NOW + 5);
    assertThat(clock.unixMillis()).isEqualTo(NOW + 5);
    wall.set(NOW - FAR);
    assertThat(clock.unixMillis()).isEqualTo(NOW + 5);
  }

  private static OptionalLong time(@Nullable Long... answers) {
    List<MemberId> voters = List.of(new MemberId(1), new MemberId(2), new MemberId(3));
    var poll = new ClockPoll(Membership.of(voters, List.of()));
    for (Long answer : answers) {
      poll.add(answer);
    }
    return poll.result().resultNow();
  }
}
