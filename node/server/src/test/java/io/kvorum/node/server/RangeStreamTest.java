package io.kvorum.node.server;

import static io.kvorum.node.server.Calls.bytes;
import static io.kvorum.node.server.Calls.errorOf;
import static io.kvorum.node.server.Calls.put;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.proto.etcd.RangeRequest;
import io.kvorum.node.proto.etcd.RangeResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The parts of `RangeStream` that Kubernetes' storage tests do not check.
class RangeStreamTest {
  @TempDir Path directory;

  @Test
  void chunksGrow_andMergeIntoTheResponseOfRange() {
    try (var cluster = LocalCluster.started(directory, 1)) {
      var node = cluster.node(1);
      for (int i = 0; i < 40; i++) {
        put(node, "a" + i, "value");
      }
      RangeRequest request = range().setLimit(35).build();
      List<RangeResponse> chunks = chunks(node, request);

      assertThat(chunks).extracting(RangeResponse::getKvsCount).containsExactly(10, 20, 5);
      assertThat(chunks).extracting(RangeResponse::hasHeader).containsExactly(false, false, true);
      var merged = RangeResponse.newBuilder();
      chunks.forEach(merged::mergeFrom);
      assertThat(merged.build()).isEqualTo(node.kv().range(request));
    }
  }

  @Test
  void chunksOfLargeValues_fitInTheDefaultLimitOfGrpc() {
    try (var cluster = LocalCluster.started(directory, 1)) {
      for (int i = 0; i < 10; i++) {
        put(cluster.node(1), "a" + i, "v".repeat(500_000));
      }
      assertThat(chunks(cluster.node(1), range().build()))
          .extracting(RangeResponse::getSerializedSize)
          .allMatch(bytes -> bytes < 4 << 20);
    }
  }

  @Test
  void sortOrdersAndRevisionFilters_areRejected() {
    try (var cluster = LocalCluster.started(directory, 1)) {
      var node = cluster.node(1);
      RangeRequest descending = range().setSortOrder(RangeRequest.SortOrder.DESCEND).build();
      assertThat(errorOf(() -> chunks(node, descending)))
          .isEqualTo("UNIMPLEMENTED RangeStream does not support custom sort orders");
      assertThat(errorOf(() -> chunks(node, range().setMaxModRevision(9).build())))
          .isEqualTo("UNIMPLEMENTED RangeStream does not support revision filters");
    }
  }

  private static RangeRequest.Builder range() {
    return RangeRequest.newBuilder().setKey(bytes("a")).setRangeEnd(bytes("b"));
  }

  private static List<RangeResponse> chunks(LocalCluster.Node node, RangeRequest request) {
    var chunks = new ArrayList<RangeResponse>();
    node.kv().rangeStream(request).forEachRemaining(chunk -> chunks.add(chunk.getRangeResponse()));
    return chunks;
  }
}
