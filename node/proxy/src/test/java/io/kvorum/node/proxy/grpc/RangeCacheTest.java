package io.kvorum.node.proxy.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.stub.MetadataUtils;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.node.proto.etcd.RangeRequest;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Who is given a read that was kept.
@Timeout(600)
final class RangeCacheTest {

  private static final RangeRequest SERIALIZABLE =
      RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).setSerializable(true).build();

  @Test
  void whoInsistsOnALeader_isAnsweredByAMember() {
    try (var member = new ScriptedUpstream();
        var proxy = new ProxyFixture(member)) {
      KVGrpc.KVBlockingStub anybody =
          KVGrpc.newBlockingStub(proxy.channel()).withDeadlineAfter(2, TimeUnit.MINUTES);
      var _ = anybody.range(SERIALIZABLE);
      int before = member.reads.get();
      KVGrpc.KVBlockingStub strict =
          anybody.withInterceptors(
              MetadataUtils.newAttachHeadersInterceptor(ScriptedUpstream.leader()));
      var _ = strict.range(SERIALIZABLE);
      var _ = strict.range(SERIALIZABLE);
      assertThat(member.reads.get()).isEqualTo(before + 2);
    }
  }
}
