package io.kvorum.node.server;

import static io.kvorum.node.server.Calls.bytes;
import static io.kvorum.node.server.Calls.errorOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.proto.etcd.CompactionRequest;
import io.kvorum.node.proto.etcd.Compare;
import io.kvorum.node.proto.etcd.RangeRequest;
import io.kvorum.node.proto.etcd.RequestOp;
import io.kvorum.node.proto.etcd.TxnRequest;
import io.kvorum.node.transport.rpc.ApiError;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Transactions of a few kilobytes that ask for minutes of work.
final class CostlyTransactionsTest {

  private static final int KEYS = 20;
  private static final int OPERATIONS = 127;
  private static final String TOO_MUCH = "RESOURCE_EXHAUSTED " + ApiError.TOO_MUCH_WORK.text();

  @TempDir Path directory;

  @Test
  @Tag("slow")
  void sameKeysAgainAndAgain_areRejected_beforeTheyEnterTheLog() {
    try (var cluster = LocalCluster.started(directory, 1)) {
      LocalCluster.Node node = cluster.node(1);
      for (int i = 0; i < KEYS; i++) {
        Calls.put(node, "k" + i, "v".repeat(1 << 20));
      }
      RangeRequest all =
          RangeRequest.newBuilder().setKey(bytes("k")).setRangeEnd(bytes("l")).build();
      var exist =
          Compare.newBuilder()
              .setKey(bytes("k"))
              .setRangeEnd(bytes("l"))
              .setResult(Compare.CompareResult.GREATER);
      RangeRequest none = all.toBuilder().setMinModRevision(Long.MAX_VALUE).build();
      RangeRequest byValue = none.toBuilder().setSortTarget(RangeRequest.SortTarget.VALUE).build();
      List<TxnRequest.Builder> costly =
          List.of(
              reading(_ -> byValue.toBuilder()),
              reading(_ -> byValue.toBuilder().setRevision(KEYS)),
              comparing(exist.clone().setTarget(Compare.CompareTarget.VALUE).setValue(bytes("a"))));
      for (TxnRequest.Builder txn : costly) {
        assertThat(answer(node, txn)).isEqualTo(TOO_MUCH);
        assertThat(answer(node, writing(txn))).isEqualTo(TOO_MUCH);
      }
      assertThat(answer(node, reading(_ -> all.toBuilder()))).isEqualTo(TOO_MUCH);
      assertThat(answer(node, writing(reading(_ -> all.toBuilder())))).isEqualTo(TOO_MUCH);
      assertThat(Calls.get(node, "written")).isEmpty();

      // These read no large value.
      List<TxnRequest.Builder> cheap =
          List.of(
              reading(_ -> none.toBuilder()),
              comparing(exist),
              reading(_ -> all.toBuilder().setKeysOnly(true).setRevision(KEYS)),
              reading(_ -> all.toBuilder().setCountOnly(true)),
              reading(i ->
                  all.toBuilder()
                      .setKey(bytes("k" + i))
                      .setRangeEnd(bytes("k" + i + "/"))
                      .setKeysOnly(true)));
      for (TxnRequest.Builder txn : cheap) {
        assertThat(answer(node, txn)).isEqualTo("OK");
      }
      for (TxnRequest.Builder txn : cheap) {
        assertThat(answer(node, writing(txn))).isEqualTo("OK");
      }
      assertThat(Calls.get(node, "written")).isEqualTo("yes");
    }
  }

  @Test
  void compactedRevision_isAnError_onlyInTheBranchThatIsTaken() {
    try (var cluster = LocalCluster.started(directory, 1)) {
      LocalCluster.Node node = cluster.node(1);
      List.of("k", "k", "x").forEach(key -> Calls.put(node, key, "v"));
      var _ =
          node.kv()
              .compact(CompactionRequest.newBuilder().setRevision(4).setPhysical(true).build());
      var all = RangeRequest.newBuilder().setKey(bytes("k")).setRangeEnd(bytes("l"));
      TxnRequest.Builder compacted = reading(i -> all.clone().setRevision(i == 5 ? 2 : 0));
      var untaken = TxnRequest.newBuilder().addAllFailure(compacted.getSuccessList());

      assertThat(answer(node, writing(compacted))).endsWith("required revision has been compacted");
      assertThat(Calls.get(node, "written")).isEmpty();
      assertThat(answer(node, writing(untaken))).isEqualTo("OK");
    }
  }

  @Test
  void fewLargeValues_areTooMuchForTheEventLoop_andArriveCompletely() {
    try (var cluster = LocalCluster.started(directory, 1)) {
      LocalCluster.Node node = cluster.node(1);
      String value = "v".repeat(100_000);
      for (int i = 0; i < 10; i++) {
        Calls.put(node, "k" + i, value);
      }
      RangeRequest all =
          RangeRequest.newBuilder().setKey(bytes("k")).setRangeEnd(bytes("l")).build();
      assertThat(node.kv().range(all).getKvsList())
          .hasSize(10)
          .allMatch(kv -> kv.getValue().equals(bytes(value)));
    }
  }

  private static TxnRequest.Builder reading(IntFunction<RangeRequest.Builder> range) {
    var txn = TxnRequest.newBuilder();
    for (int i = 0; i < OPERATIONS; i++) {
      txn.addSuccess(RequestOp.newBuilder().setRequestRange(range.apply(i)));
    }
    return txn;
  }

  private static TxnRequest.Builder comparing(Compare.Builder compare) {
    return TxnRequest.newBuilder().addAllCompare(Collections.nCopies(OPERATIONS, compare.build()));
  }

  private static TxnRequest.Builder writing(TxnRequest.Builder txn) {
    return txn.addSuccess(RequestOp.newBuilder().setRequestPut(Calls.putRequest("written", "yes")));
  }

  private static String answer(LocalCluster.Node node, TxnRequest.Builder txn) {
    return errorOf(() -> {
      var _ = node.kv().txn(txn.build());
    });
  }
}
