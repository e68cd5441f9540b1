package io.kvorum.node.server.api.export;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.transport.limits.ClientMemory;
import org.junit.jupiter.api.Test;

final class BackupCallTest {
  @Test
  void clientThatOnlyPings_losesItsPlaceBeforeOthersGiveUp() {
    long seconds = ClientMemory.MAX_WAIT.toSeconds() / 2;
    assertThat(BackupCall.losesPlace(seconds, true, false)).isTrue();
    assertThat(BackupCall.losesPlace(seconds, false, true)).isFalse();
    assertThat(BackupCall.losesPlace(1, true, false)).isFalse();
  }
}
