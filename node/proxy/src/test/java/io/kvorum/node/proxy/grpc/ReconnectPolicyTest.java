package io.kvorum.node.proxy.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/// How long it is waited before another member is asked, and when nobody is asked any more.
final class ReconnectPolicyTest {

  private static final long SECOND = TimeUnit.SECONDS.toNanos(1);

  private final ReconnectPolicy losses = new ReconnectPolicy();

  @Test
  void memberThatAnswersAndIsLostAtOnce_isAskedLessAndLess_andThenNoMore() {
    long now = 0;
    int asked = 0;
    long pause = losses.pauseMillis(Status.UNAVAILABLE, now);
    assertThat(pause).isEqualTo(20);
    for (; pause != ReconnectPolicy.GIVE_UP; asked++) {
      now += TimeUnit.MILLISECONDS.toNanos(pause);
      losses.heard(now);
      pause = losses.pauseMillis(Status.UNAVAILABLE, now + 1);
    }
    assertThat(now).isBetween(5 * SECOND, 6 * SECOND);
    assertThat(asked).isLessThan(20);
  }

  @Test
  void streamThatHasStayed_isAGoodOne() {
    for (long now = 0; now < 60 * SECOND; now += 2 * SECOND) {
      losses.heard(now);
      losses.heard(now + SECOND - 1);
      assertThat(losses.pauseMillis(Status.UNAVAILABLE, now + SECOND)).isEqualTo(20);
    }
  }

  @Test
  void streamThatHasNotAnswered_isNone_howeverLongItTook() {
    assertThat(losses.pauseMillis(Status.UNAVAILABLE, 0)).isEqualTo(20);
    assertThat(losses.pauseMillis(Status.UNAVAILABLE, 3 * SECOND)).isEqualTo(80);
    assertThat(losses.pauseMillis(Status.UNAVAILABLE, 6 * SECOND))
        .isEqualTo(ReconnectPolicy.GIVE_UP);
  }

  @Test
  void whoHasLostItsMember_isToldToAskAgain() {
    Status told =
        ReconnectPolicy.statusForClient(
            Status.CANCELLED.withDescription("etcdserver: watch canceled"));
    assertThat(told.getCode()).isEqualTo(Status.Code.UNAVAILABLE);
    assertThat(told.getDescription())
        .isEqualTo("lost the connection to the member: CANCELLED: etcdserver: watch canceled");
    assertThat(ReconnectPolicy.statusForClient(Status.INTERNAL).getCode())
        .isEqualTo(Status.Code.UNAVAILABLE);
    assertThat(ReconnectPolicy.statusForClient(Status.OK).getCode())
        .isEqualTo(Status.Code.UNAVAILABLE);
    assertThat(losses.pauseMillis(Status.OK, 0)).isEqualTo(20);
    Status rejected = Status.PERMISSION_DENIED.withDescription("etcdserver: permission denied");
    assertThat(ReconnectPolicy.statusForClient(rejected)).isEqualTo(rejected);
  }

  @Test
  void whoIsRejected_isTold() {
    assertThat(losses.pauseMillis(Status.PERMISSION_DENIED, 0)).isEqualTo(ReconnectPolicy.GIVE_UP);
    assertThat(
            losses.pauseMillis(
                Status.UNAVAILABLE.withDescription("etcdserver: no leader"), 10 * SECOND))
        .isEqualTo(ReconnectPolicy.GIVE_UP);
  }
}
