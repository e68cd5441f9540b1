package io.kvorum.node.transport.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.google.protobuf.UnknownFieldSet;
import io.grpc.BindableService;
import io.kvorum.node.proto.mvcc.KeyValue;
import io.kvorum.node.proto.peer.Entry;
import io.kvorum.node.proto.peer.MessageBatch;
import io.kvorum.node.proto.peer.PeerGrpc;
import io.kvorum.node.proto.peer.RenewLeaseRequest;
import io.kvorum.node.proto.standby.StandbyGrpc;
import io.kvorum.node.proto.standby.UpdateStandbyRequest;
import java.util.Collections;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// The batches of members and of a standby's agent are measured before they are parsed.
final class RequestDecodingTest {
  private static final BindableService PEER = new PeerGrpc.PeerImplBase() {};
  private static final BindableService STANDBY = new StandbyGrpc.StandbyImplBase() {};

  @ParameterizedTest
  @CsvSource({"200000, Message", "1000000, TooLarge"})
  void batch_isParsedUnlessItHasCountlessParts(int parts, String expected) {
    var append = MessageBatch.newBuilder();
    append
        .addEnvelopesBuilder()
        .getAppendBuilder()
        .addAllEntries(Collections.nCopies(parts, Entry.getDefaultInstance()));
    var forward = MessageBatch.newBuilder();
    forward
        .addEnvelopesBuilder()
        .getForwardBuilder()
        .addAllCommands(Collections.nCopies(parts, ByteString.EMPTY));
    var renew = RenewLeaseRequest.newBuilder().addAllIds(Collections.nCopies(parts, 1L));
    var update = UpdateStandbyRequest.newBuilder();
    update
        .getStageBuilder()
        .addAllChanges(Collections.nCopies(parts, KeyValue.getDefaultInstance()));

    assertThat(read(PEER, "Deliver", append)).isEqualTo(expected);
    assertThat(read(PEER, "Deliver", forward)).isEqualTo(expected);
    assertThat(read(PEER, "RenewLease", renew)).isEqualTo(expected);
    assertThat(read(STANDBY, "Update", update)).isEqualTo(expected);
  }

  @Test
  void longUnknownField_isNotKept() {
    var field =
        UnknownFieldSet.Field.newBuilder()
            .addLengthDelimited(ByteString.copyFromUtf8("z".repeat(300)));
    var request =
        RenewLeaseRequest.newBuilder()
            .setId(7)
            .setUnknownFields(UnknownFieldSet.newBuilder().addField(99, field.build()).build());

    assertThat(parse(PEER, "RenewLease", request).toString()).contains("id: 7").doesNotContain("z");
  }

  private static String read(BindableService service, String method, Message.Builder request) {
    return parse(service, method, request).getClass().getSimpleName();
  }

  private static Object parse(BindableService service, String method, Message.Builder request) {
    var served = RequestDecoding.of(service.bindService());
    return served
        .getMethod(served.getServiceDescriptor().getName() + "/" + method)
        .getMethodDescriptor()
        .parseRequest(request.build().toByteString().newInput());
  }
}
