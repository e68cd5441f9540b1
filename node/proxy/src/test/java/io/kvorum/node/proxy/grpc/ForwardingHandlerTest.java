package io.kvorum.node.proxy.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.node.proto.etcd.PutRequest;
import io.kvorum.node.proto.etcd.PutResponse;
import io.kvorum.node.proto.etcd.TxnRequest;
import io.kvorum.node.proto.etcd.TxnResponse;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// A write that has reached a member never ends with a code that etcd's Go client repeats.
final class ForwardingHandlerTest {

  @AutoClose private final ScriptedUpstream member = new ScriptedUpstream();
  @AutoClose private final ProxyFixture proxy = new ProxyFixture(member);

  @ParameterizedTest
  @CsvSource({"CANCELLED, UNAVAILABLE", "DEADLINE_EXCEEDED, UNAVAILABLE", "NOT_FOUND, NOT_FOUND"})
  void membersError_isPassedOnUnlessItWouldBeRepeated(Status.Code sent, Status.Code received) {
    ProxyFixture.ReplyListener<PutResponse> put = put();
    member.nextPut().onError(sent.toStatus().asRuntimeException());
    assertThat(put.awaitEnd().getCode()).isEqualTo(received);
  }

  @Test
  void memberThatStopsAtOnce_isUnavailable() {
    ProxyFixture.ReplyListener<PutResponse> put = put();
    var _ = member.nextPut();
    member.close();
    assertThat(put.awaitEnd().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
  }

  /// Go's client ignores trailers in the middle of a message.
  @Test
  void memberLostBetweenChunks_rejectsTheStream() {
    var reply = new ProxyFixture.ReplyListener<TxnResponse>();
    KVGrpc.newStub(proxy.channel()).txn(TxnRequest.getDefaultInstance(), reply);
    assertThat(reply.awaitEnd().toString()).contains("UNAVAILABLE", "REFUSED_STREAM");
  }

  private ProxyFixture.ReplyListener<PutResponse> put() {
    var reply = new ProxyFixture.ReplyListener<PutResponse>();
    KVGrpc.newStub(proxy.channel()).put(PutRequest.getDefaultInstance(), reply);
    return reply;
  }
}
