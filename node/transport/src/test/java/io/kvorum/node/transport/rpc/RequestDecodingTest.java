package io.kvorum.node.transport.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.google.protobuf.UnknownFieldSet;
import io.grpc.BindableService;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.node.proto.etcd.PutRequest;
import io.kvorum.node.proto.mvcc.KeyValue;
import io.kvorum.node.proto.peer.Entry;
import io.kvorum.node.proto.peer.MessageBatch;
import io.kvorum.node.proto.peer.PeerGrpc;
import io.kvorum.node.proto.peer.RenewLeaseRequest;
import io.kvorum.node.proto.standby.StandbyGrpc;
import io.kvorum.node.proto.standby.UpdateStandbyRequest;
import io.kvorum.node.transport.limits.Machine;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// The batches of members and of a standby's agent are measured before they are parsed.
final class RequestDecodingTest {
  private static final BindableService PEER = new PeerGrpc.PeerImplBase() {};
  private static final BindableService KV = new KVGrpc.KVImplBase() {};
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

  /// The audit log keeps a short request after its client has left, when nothing counts it.
  @Test
  void shortRequest_keepsNoneOfItsPadding() throws ReflectiveOperationException {
    var put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("key")).build();
    ByteString padding = ByteString.copyFrom(new byte[1 << 20]);
    var field = UnknownFieldSet.Field.newBuilder().addLengthDelimited(padding).build();
    ByteString unknown = UnknownFieldSet.newBuilder().addField(99, field).build().toByteString();
    ByteString replaced = PutRequest.newBuilder().setKey(padding).build().toByteString();

    for (ByteString dropped : List.of(unknown, replaced)) {
      PutRequest parsed = parsePut(dropped.concat(put.toByteString()));

      assertThat(parsed).isEqualTo(put);
      assertThat(arrayBytes(parsed.getKey())).isLessThanOrEqualTo(put.getSerializedSize());
    }
  }

  @Test
  void value_sharesTheArrayOfItsRequest() throws ReflectiveOperationException {
    var put = PutRequest.newBuilder().setValue(ByteString.copyFrom(new byte[4096])).build();

    assertThat(arrayBytes(parsePut(put.toByteString()).getValue()))
        .isEqualTo(put.getSerializedSize());
  }

  /// The length of the array that a string keeps in memory. Protobuf's views hide it.
  private static int arrayBytes(ByteString bytes) throws ReflectiveOperationException {
    var array = bytes.getClass().getDeclaredField("bytes");
    array.setAccessible(true);
    return ((byte[]) array.get(bytes)).length;
  }

  private static PutRequest parsePut(ByteString request) throws ReflectiveOperationException {
    Object read = parse(KV, "Put", request);
    return (PutRequest) read.getClass().getDeclaredMethod("message").invoke(read);
  }

  private static String read(BindableService service, String method, Message.Builder request) {
    return parse(service, method, request).getClass().getSimpleName();
  }

  private static Object parse(BindableService service, String method, Message.Builder request) {
    return parse(service, method, request.build().toByteString());
  }

  private static Object parse(BindableService service, String method, ByteString request) {
    var served = RequestDecoding.of(service.bindService(), Machine.ofProcess());
    return served
        .getMethod(served.getServiceDescriptor().getName() + "/" + method)
        .getMethodDescriptor()
        .parseRequest(request.newInput());
  }
}
