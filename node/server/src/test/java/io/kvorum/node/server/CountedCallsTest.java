package io.kvorum.node.server;

import static io.kvorum.node.server.Calls.bytes;

import io.kvorum.node.proto.etcd.RangeRequest;
import io.kvorum.node.proto.etcd.RequestOp;
import io.kvorum.node.proto.etcd.TxnRequest;
import io.kvorum.node.server.status.MemberCounters;
import io.kvorum.testkit.Await;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The calls that make up the load for which a peer warms up.
final class CountedCallsTest {

  @TempDir Path directory;

  @Test
  void readsAndWrites_count_alsoInTransactions() {
    try (var cluster = LocalCluster.started(directory, 1)) {
      LocalCluster.Node node = cluster.node(1);
      MemberCounters counters = node.status().counters();
      long before = counters.callsAnswered();
      var read =
          RequestOp.newBuilder().setRequestRange(RangeRequest.newBuilder().setKey(bytes("k")));
      var write = RequestOp.newBuilder().setRequestPut(Calls.putRequest("k", "v"));

      Calls.put(node, "k", "v");
      var _ = Calls.get(node, "k");
      var _ = node.kv().txn(TxnRequest.newBuilder().addSuccess(write).build());
      var _ = node.kv().txn(TxnRequest.newBuilder().addSuccess(read).build());

      // A call is counted after its answer.
      Await.until(
          "four calls are counted",
          LocalCluster.BOUND,
          () -> counters.callsAnswered() == before + 4);
    }
  }
}
