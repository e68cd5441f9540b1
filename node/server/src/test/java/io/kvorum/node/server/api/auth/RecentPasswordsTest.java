package io.kvorum.node.server.api.auth;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/// Which logins pay for bcrypt.
final class RecentPasswordsTest {
  private int comparisons;
  private long nanos;
  private final RecentPasswords recent =
      new RecentPasswords(
          (password, hash) -> {
            comparisons++;
            return hash.equals("#" + password);
          },
          () -> nanos);

  @Test
  void wrongOrChangedPassword_alwaysPaysAndFails() {
    assertThat(recent.matches("old", "#old")).isTrue();
    for (int i = 0; i < 2; i++) {
      assertThat(recent.matches("guess", "#old")).isFalse();
      assertThat(recent.matches("old", "#new")).isFalse();
      assertThat(recent.matches("ld", "#oldo")).isFalse();
    }
    assertThat(comparisons).isEqualTo(7);
  }

  @Test
  void crowd_paysOnceInAPeriod_andAFloodAgain() {
    logIn(1 + RecentPasswords.MAX_SPARED);
    assertThat(comparisons).isOne();
    logIn(5);
    assertThat(comparisons).isEqualTo(6);
    nanos += RecentPasswords.PERIOD.toNanos();
    logIn(5);
    assertThat(comparisons).isEqualTo(7);
  }

  @Test
  void floodOfOneUser_leavesRoomForAnother() {
    logIn(3 * RecentPasswords.MAX_SPARED);
    comparisons = 0;
    for (int i = 0; i < 1_000; i++) {
      assertThat(recent.matches("other", "#other")).isTrue();
    }
    assertThat(comparisons).isOne();
  }

  private void logIn(int times) {
    for (int i = 0; i < times; i++) {
      assertThat(recent.matches("right", "#right")).isTrue();
    }
  }
}
