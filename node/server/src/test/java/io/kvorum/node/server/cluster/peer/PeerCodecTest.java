package io.kvorum.node.server.cluster.peer;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.InvalidProtocolBufferException;
import io.kvorum.node.core.raft.Entry;
import io.kvorum.node.core.raft.LogPosition;
import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.core.raft.Membership;
import io.kvorum.node.core.raft.Message;
import io.kvorum.node.core.raft.Snapshot;
import io.kvorum.node.core.replica.PeerMessage;
import io.kvorum.node.proto.peer.Envelope;
import io.kvorum.node.proto.peer.MessageBatch;
import io.kvorum.node.server.status.ClientLoad;
import java.util.HashSet;
import java.util.List;
import org.junit.jupiter.api.Test;

final class PeerCodecTest {

  private static final LogPosition AT = new LogPosition(2, 5);

  @Test
  void preVoteRequest_carriesTheCommittedPosition() {
    var request =
        new PeerMessage.Consensus(new Message.PreVoteRequest(3, AT, new LogPosition(1, 4)));
    assertThat(PeerCodec.read(PeerCodec.write(request))).isEqualTo(request);
  }

  @Test
  void load_isUnknownOnlyIfThePeerLeavesItOut() throws InvalidProtocolBufferException {
    byte[] idle = MessageBatch.newBuilder().setWarmCallsPerSecond(0).build().toByteArray();

    assertThat(PeerCodec.readLoad(MessageBatch.parseFrom(idle))).isZero();
    assertThat(PeerCodec.readLoad(MessageBatch.getDefaultInstance())).isEqualTo(ClientLoad.UNKNOWN);
  }

  /// Anything else would cost the log a stack trace, and would not name the sender.
  @Test
  void envelopeWithAnyByteAltered_isReadOrRejected() {
    var members =
        Membership.of(List.of(new MemberId(1), new MemberId(2)), List.of(new MemberId(3)));
    var rejections = new HashSet<Class<?>>();
    for (Message message :
        List.of(
            new Message.Append(2, AT, List.of(Entry.first(2, 6, 0), Entry.first(2, 7, 0)), 5),
            new Message.InstallSnapshot(2, new Snapshot(AT, members)))) {
      Envelope envelope = PeerCodec.write(new PeerMessage.Consensus(message));
      for (int change = 0; change < envelope.getSerializedSize() << Byte.SIZE; change++) {
        byte[] bytes = envelope.toByteArray();
        bytes[change >> Byte.SIZE] = (byte) change;
        try {
          PeerCodec.read(Envelope.parseFrom(bytes));
        } catch (InvalidProtocolBufferException | IllegalArgumentException rejection) {
          rejections.add(rejection.getClass());
        }
      }
    }
    assertThat(rejections).contains(IllegalArgumentException.class);
  }
}
