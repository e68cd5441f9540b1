package io.kvorum.node.server;

import static io.kvorum.node.server.Calls.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.proto.election.CampaignRequest;
import io.kvorum.node.proto.election.ElectionGrpc;
import io.kvorum.node.proto.etcd.LeaseGrantRequest;
import io.kvorum.testkit.Await;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The late end of an earlier call may delete the key with which a candidate waits.
final class CampaignTest {
  private static final Duration BOUND = Duration.ofMinutes(1);

  @Test
  void candidateWhoseKeyWasDeleted_doesNotWin(@TempDir Path folder) {
    try (var cluster = LocalCluster.started(folder, 1)) {
      LocalCluster.Node node = cluster.node(1);
      var _ = node.lease().leaseGrant(LeaseGrantRequest.newBuilder().setID(2).setTTL(600).build());
      Calls.put(node, "e/1", "leader");
      var waiting =
          ElectionGrpc.newFutureStub(node.channel())
              .campaign(CampaignRequest.newBuilder().setName(bytes("e")).setLease(2).build());
      Await.until("it waits", BOUND, () -> Calls.range(node, "e/2").getCount() == 1);

      Calls.delete(node, "e/2");
      Calls.delete(node, "e/1");

      assertThat(waiting)
          .failsWithin(BOUND)
          .withThrowableThat()
          .withMessageContaining("not leader");
    }
  }
}
