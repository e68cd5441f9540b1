package io.kvorum.node.server.pipeline;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.core.replica.Answer;
import org.junit.jupiter.api.Test;

final class WaitingRequestsTest {
  private static PendingCall call(int bytes) {
    return new PendingCall() {
      @Override
      protected int requestBytes() {
        return bytes;
      }

      @Override
      protected long callBytes() {
        return bytes;
      }

      @Override
      protected void answered(Answer answer) {}
    };
  }

  @Test
  void calls_countUntilTheyAreAnswered_andLeaveRoomForTheMembersOwn() {
    var calls = new WaitingRequests(10_000);
    PendingCall first = call(20_000);
    assertThat(first.maybeCountIn(calls)).isTrue();
    PendingCall rejected = call(20_000);
    assertThat(rejected.maybeCountIn(calls)).isFalse();
    rejected.settle(new Answer.TooManyRequests());
    assertThat(call(7_000).maybeCountIn(calls)).isFalse();
    assertThat(call(0).maybeCountIn(calls)).isTrue();

    first.settle(new Answer.ReadReady());
    assertThat(call(7_000).maybeCountIn(calls)).isTrue();
  }

  @Test
  void fullQueue_takesOnlySmallRequests_untilOneIsAnswered() {
    var waiting = new WaitingRequests(10_000);
    PendingCall first = call(20_000);
    assertThat(first.maybeWaitIn(waiting)).isTrue();
    assertThat(call(2_000).maybeWaitIn(waiting)).isFalse();
    assertThat(call(500).maybeWaitIn(waiting)).isTrue();

    first.settle(new Answer.ReadReady());
    assertThat(call(2_000).maybeWaitIn(waiting)).isTrue();
  }
}
