package io.kvorum.node.proxy.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.node.proto.etcd.RangeRequest;
import org.junit.jupiter.api.Test;

/// A member whose disk is full fails gRPC's health check, but still serves reads.
final class StalledMemberTest {

  @Test
  void withoutAHealthyMember_aStalledOneAnswers() {
    try (var member = new ScriptedUpstream()) {
      member.health.setStatus("", ServingStatus.NOT_SERVING);
      try (var proxy = new ProxyFixture(member)) {
        var read = RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).build();
        var _ = KVGrpc.newBlockingStub(proxy.channel()).range(read);
        assertThat(member.reads).hasPositiveValue();
      }
    }
  }
}
