package io.kvorum.node.server.api.standby;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.kvorum.node.proto.standby.StandbyState;
import io.kvorum.node.proto.standby.UpdateStandbyRequest;
import org.junit.jupiter.api.Test;

/// What a standby does not copy.
final class StandbyMessagesTest {
  /// A promotion counts from it, and the revision of a later write would overflow.
  @Test
  void hugeRevisionOfTheSource_isRejected() {
    var update = UpdateStandbyRequest.newBuilder();
    update.getRecordBuilder().getSourceBuilder().setRevision(Long.MAX_VALUE - 1_000_000_000);

    assertThatThrownBy(
            () -> StandbyMessages.command(StandbyState.getDefaultInstance(), update.build(), 0))
        .hasMessageContaining("too high");
  }

  @Test
  void nameThatIsNotUtf8_isRejected() {
    var update = UpdateStandbyRequest.newBuilder();
    update
        .getAccountsBuilder()
        .getLastBuilder()
        .addUsersBuilder()
        .setName(ByteString.fromHex("61ff"));

    assertThatThrownBy(
            () -> StandbyMessages.command(StandbyState.getDefaultInstance(), update.build(), 0))
        .hasMessageContaining("is not UTF-8");
  }
}
