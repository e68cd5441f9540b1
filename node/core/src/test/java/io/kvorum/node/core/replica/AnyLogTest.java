package io.kvorum.node.core.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.core.fakes.MemoryStore;
import io.kvorum.node.core.kv.AnyCommands;
import io.kvorum.node.core.kv.apply.ApplyBounds;
import io.kvorum.node.core.kv.apply.Committed;
import io.kvorum.node.core.kv.apply.KvStateMachine;
import io.kvorum.node.core.kv.codec.CommandCodec;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.kv.model.NamedRecord;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.core.kv.store.KvStore;
import io.kvorum.node.core.lease.LeaseSettings;
import io.kvorum.node.core.lease.Lessor;
import io.kvorum.node.core.raft.Entry;
import io.kvorum.node.core.raft.EntryType;
import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.core.raft.Membership;
import io.kvorum.node.core.raft.MembershipChange;
import io.kvorum.testkit.Seeds;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.random.RandomGenerator;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/// Whatever stands in a log, every member applies it, and all come to the same: however the log is
/// cut into batches, however little memory there is, and however often a member is killed.
final class AnyLogTest {

  private static final int ENTRIES = 300;
  private static final long TERM = 1;
  private static final int INITIAL_MEMBERS = 3;

  @Test
  void anyEntry_getsTheSameAnswer_onEveryMember() {
    Seeds.forEach(
        10,
        random -> {
          List<Entry> log = log(random);
          var plain = new Member(new ApplyBounds(16 << 20, 32 << 20, 1 << 20));
          var answers = new ArrayList<Answer>();
          for (Entry entry : log) {
            answers.addAll(plain.apply(List.of(entry)));
          }
          var other = new Member(new ApplyBounds(1 + random.nextInt(3_000), 5_000, 1 << 20));
          while (other.kv.appliedIndex() < log.getLast().index()) {
            int from = (int) other.kv.appliedIndex() - 1;
            int until = Math.min(log.size(), from + 1 + random.nextInt(20));
            List<Answer> same = other.apply(log.subList(from, until));
            for (int i = from; i < until; i++) {
              assertThat(shown(same.get(i - from))).isEqualTo(shown(answers.get(i)));
            }
            if (random.nextInt(3) == 0) {
              other.restart(random);
            }
          }
          assertThat(other.cluster()).isEqualTo(plain.cluster());
          assertThat(other.rows()).isEqualTo(plain.rows());
        });
  }

  /// What may depend on a member's memory is left out: the content of successes.
  private static String shown(Answer answer) {
    return answer instanceof Answer.Applied(Outcome.Success success)
        ? "revision " + success.revision()
        : answer.toString();
  }

  static List<Entry> log(RandomGenerator random) {
    var log = new ArrayList<Entry>();
    for (long id = 1; id <= INITIAL_MEMBERS; id++) {
      var attributes =
          new Command.MemberAttributes(
              id, "m" + id, List.of(), "3.6.0", KvStateMachine.MAX_FEATURE_LEVEL);
      log.add(entry(log, EntryType.COMMAND, CommandCodec.encode(id, attributes)));
    }
    var commands = new AnyCommands(random);
    while (log.size() < ENTRIES) {
      boolean membership = random.nextInt(6) == 0;
      log.add(
          membership
              ? entry(log, EntryType.MEMBERSHIP, membership(random, commands))
              : entry(log, EntryType.COMMAND, commands.next()));
    }
    return log;
  }

  private static Entry entry(List<Entry> log, EntryType type, byte[] data) {
    return new Entry(TERM, log.size() + 2L, type, data);
  }

  private static byte[] membership(RandomGenerator random, AnyCommands commands) {
    var member = new MemberId(random.nextInt(6));
    List<String> urls =
        List.of("http://m" + random.nextInt(5), "Z".repeat(random.nextInt(2) * 40_000));
    MembershipRequest request =
        switch (random.nextInt(5)) {
          case 0 -> new MembershipRequest.Add(member, urls, random.nextBoolean());
          case 1 -> new MembershipRequest.Promote(member);
          case 2 -> new MembershipRequest.UpdatePeerUrls(member, urls.subList(0, 1));
          case 3 -> new MembershipRequest.Add(member, urls.subList(0, 1), false);
          default -> new MembershipRequest.Remove(member);
        };
    byte[] change = random.nextInt(8) == 0 ? commands.next() : zeroed(request);
    if (change.length > 0 && random.nextInt(6) == 0) {
      change[random.nextInt(change.length)] = (byte) random.nextInt(256);
    }
    return change;
  }

  /// With zeros, which take two bytes when they are written again: what was read then does not fit.
  private static byte[] zeroed(MembershipRequest request) {
    byte[] change = MemberCodec.change(7, 1, request).encode();
    for (int i = 0; i < change.length; i++) {
      change[i] = change[i] == 'Z' ? 0 : change[i];
    }
    return change;
  }

  /// A member without a network: the apply stage, and what the others take from it.
  static final class Member {
    private final ApplyBounds bounds;
    private MemoryStore store = new MemoryStore();
    private KvStateMachine kv;
    private EntryApplier applier;
    private Membership membership;
    private Lessor lessor;
    private long now = 1L << 50;

    Member(ApplyBounds bounds) {
      this.bounds = bounds;
      kv = KvStateMachine.open(store, bounds);
      List<MemberRecord> initialMembers =
          LongStream.rangeClosed(1, INITIAL_MEMBERS)
              .mapToObj(id ->
                  new MemberRecord(
                      new MemberId(id),
                      List.of("http://m" + id),
                      false,
                      MemberRecord.Attributes.UNPUBLISHED))
              .toList();
      kv.apply(List.of(new Committed.RecordsEntry(1, TERM, Cluster.of(initialMembers).records())))
          .view()
          .close();
      store.flush();
      start();
    }

    private void start() {
      applier = new EntryApplier(kv, read());
      membership = applier.cluster().membership();
      try (ReadView view = kv.view()) {
        lessor = new Lessor(LeaseSettings.standard(100, 10), view, now);
      }
      lessor.lead(TERM, now);
    }

    void restart(RandomGenerator random) {
      store = store.crash(random);
      kv = KvStateMachine.open(store, bounds);
      start();
    }

    Cluster cluster() {
      return applier.cluster();
    }

    List<Answer> apply(List<Entry> entries) {
      EntryApplier.Batch batch = applier.apply(entries);
      AppliedReport report = batch.report();
      if (report != null) {
        for (MembershipChange change : report.changes()) {
          membership = membership.after(change);
        }
        assertThat(VersionUpgrades.next(report.cluster(), report.featureLevel(), 1)).isNotNull();
      }
      assertThat(membership).isEqualTo(cluster().membership());
      assertThat(read()).isEqualTo(cluster());
      now += Lessor.TICK_NANOS;
      lessor.applied(batch.applied(), now);
      assertThat(lessor.tick(now)).isInstanceOf(Lessor.Tick.Due.class);
      batch.applied().view().close();
      return batch.answers();
    }

    private Cluster read() {
      try (ReadView view = kv.view()) {
        return Cluster.read(
            new Cluster.RecordSource() {
              @Override
              public List<NamedRecord> records(Bytes prefix) {
                return view.records(prefix);
              }

              @Override
              public Optional<Bytes> record(Bytes name) {
                return view.record(name);
              }
            });
      }
    }

    /// All that the store holds, but for how keys are counted.
    List<String> rows() {
      var rows = new ArrayList<String>();
      for (KvStore.Space space : KvStore.Space.values()) {
        try (KvStore.Cursor cursor = store.latest().cursor(space, new byte[0], null)) {
          while (cursor.next()) {
            byte[] key = cursor.key();
            if (space != KvStore.Space.META || key[0] != 'n') {
              rows.add(space + " " + hex(key) + " " + hex(cursor.value()));
            }
          }
        }
      }
      return rows;
    }

    private static String hex(byte[] bytes) {
      return HexFormat.of().formatHex(bytes);
    }
  }
}
