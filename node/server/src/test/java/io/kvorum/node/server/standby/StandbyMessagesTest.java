package io.kvorum.node.server.standby;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.kvorum.node.proto.standby.StandbyState;
import io.kvorum.node.proto.standby.UpdateStandbyRequest;
import org.junit.jupiter.api.Test;

/// What a standby does not copy.
final class StandbyMessagesTest {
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
