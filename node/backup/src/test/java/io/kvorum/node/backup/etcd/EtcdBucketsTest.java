package io.kvorum.node.backup.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.backup.bolt.BoltBucket;
import io.kvorum.node.backup.bolt.BoltRows;
import io.kvorum.node.core.fakes.MemoryStore;
import io.kvorum.node.core.kv.apply.Committed;
import io.kvorum.node.core.kv.apply.KvStateMachine;
import io.kvorum.node.core.kv.codec.CommandCodec;
import io.kvorum.node.core.kv.model.Alarm;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.core.replica.Cluster;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class EtcdBucketsTest {

  @Test
  void alarmThatConcernsOneMember_stopsNobodyWhereTheBackupIsRestored() {
    KvStateMachine kv = KvStateMachine.open(new MemoryStore());
    List<Command> commands =
        List.of(
            raised(1, Alarm.Type.NO_SPACE),
            raised(2, Alarm.Type.CORRUPT_MEMBER),
            raised(3, Alarm.Type.CORRUPT));
    for (int i = 0; i < commands.size(); i++) {
      byte[] entry = CommandCodec.encode(i, commands.get(i));
      kv.apply(List.of(new Committed.CommandEntry(i + 1, 1, entry)));
    }
    try (ReadView view = kv.view()) {
      assertThat(view.alarms()).hasSize(3);
      BoltBucket alarms = new EtcdBuckets(view, Cluster.UNKNOWN, "3.6.11", "").all().getFirst();
      assertThat(keys(alarms))
          .containsExactly(
              EtcdRows.alarmKey(new Alarm(1, Alarm.Type.NO_SPACE)),
              EtcdRows.alarmKey(new Alarm(3, Alarm.Type.CORRUPT)));
    }
  }

  private static Command raised(long member, Alarm.Type type) {
    return new Command.AlarmRequest(Alarm.Action.ACTIVATE, member, type);
  }

  private static List<byte[]> keys(BoltBucket bucket) {
    var keys = new ArrayList<byte[]>();
    try (BoltRows rows = bucket.rows().get()) {
      while (rows.next()) {
        var key = new byte[rows.keyBytes()];
        rows.writeKey(key, 0);
        keys.add(key);
      }
    }
    return keys;
  }
}
