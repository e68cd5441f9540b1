package io.kvorum.node.etcdformat;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.core.fakes.MemoryStore;
import io.kvorum.node.core.kv.apply.Committed;
import io.kvorum.node.core.kv.apply.KvStateMachine;
import io.kvorum.node.core.kv.codec.CommandCodec;
import io.kvorum.node.core.kv.model.Alarm;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.core.replica.Cluster;
import io.kvorum.node.core.replica.MemberRecord;
import io.kvorum.node.etcdformat.bolt.BoltBucket;
import io.kvorum.node.etcdformat.bolt.BoltRows;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class EtcdBucketsTest {

  @Test
  void corruptAlarms_stopNobodyWhereTheBackupIsRestored() {
    try (ReadView view =
        after(
            raised(1, Alarm.Type.NO_SPACE),
            raised(2, Alarm.Type.CORRUPT_MEMBER),
            raised(3, Alarm.Type.CORRUPT))) {
      assertThat(view.alarms()).hasSize(3);
      BoltBucket alarms = new EtcdBuckets(view, Cluster.UNKNOWN, "3.6.11", "").all().getFirst();
      assertThat(keys(alarms))
          .containsExactly(EtcdRows.alarmKey(new Alarm(1, Alarm.Type.NO_SPACE)));
    }
  }

  @Test
  void leaseOfAFencedStore_hasItsWholeTtl() {
    var grant = new Command.LeaseGrant(1, 600);
    var checkpoint =
        new Command.LeaseCheckpoint(List.of(new Command.LeaseCheckpoint.Remaining(1, 5)));
    assertThat(leaseAfter(grant, checkpoint, raised(3, Alarm.Type.CORRUPT)))
        .isEqualTo(leaseAfter(grant))
        .isNotEqualTo(leaseAfter(grant, checkpoint));
  }

  @Test
  void membership_isJsonAsEtcdWritesIt() {
    var published = new MemberRecord.Attributes("a<b", List.of("http://c", "http://d"), "3.6", 1);
    var voter = new MemberRecord(new MemberId(-1), List.of("http://a"), false, published);
    var learner =
        new MemberRecord(
            new MemberId(2), List.of("http://b"), true, MemberRecord.Attributes.UNPUBLISHED);
    try (ReadView view = after()) {
      var buckets = new EtcdBuckets(view, Cluster.of(List.of(voter, learner)), "3.6.11", "3.5.0");

      assertThat(buckets.all().stream().flatMap(bucket -> jsonValues(bucket).stream()))
          .containsExactly(
              "{\"target-version\":\"3.5.0\",\"enabled\":true}",
              "{\"id\":2,\"peerURLs\":[\"http://b\"],\"isLearner\":true}",
              "{\"id\":18446744073709551615,\"peerURLs\":[\"http://a\"],\"name\":\"a\\u003cb\","
                  + "\"clientURLs\":[\"http://c\",\"http://d\"]}",
              "{\"voters\":[18446744073709551615],\"learners\":[2],\"auto_leave\":false}");
    }
  }

  private static List<String> jsonValues(BoltBucket bucket) {
    var values = new ArrayList<String>();
    try (BoltRows rows = bucket.rows().get()) {
      while (rows.next()) {
        var value = new byte[rows.valueBytes()];
        rows.writeValue(value, 0);
        values.add(new String(value, StandardCharsets.UTF_8));
      }
    }
    return values.stream().filter(value -> value.startsWith("{")).toList();
  }

  private static byte[] leaseAfter(Command... commands) {
    try (ReadView view = after(commands);
        BoltRows rows = EtcdBuckets.leasesAndAccounts(view).getLast().rows().get()) {
      assertThat(rows.next()).isTrue();
      var value = new byte[rows.valueBytes()];
      rows.writeValue(value, 0);
      return value;
    }
  }

  private static ReadView after(Command... commands) {
    KvStateMachine kv = KvStateMachine.open(new MemoryStore());
    for (int i = 0; i < commands.length; i++) {
      kv.apply(List.of(new Committed.CommandEntry(i + 1, 1, CommandCodec.encode(i, commands[i]))));
    }
    return kv.view();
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
