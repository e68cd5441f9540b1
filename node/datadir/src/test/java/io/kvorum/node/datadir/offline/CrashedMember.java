package io.kvorum.node.datadir.offline;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.node.core.kv.apply.ApplyBounds;
import io.kvorum.node.core.kv.apply.Compaction;
import io.kvorum.node.core.kv.apply.KvStateMachine;
import io.kvorum.node.core.kv.model.Alarm;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.kv.store.CompactionProgress;
import io.kvorum.node.core.kv.store.KvStore;
import io.kvorum.node.core.kv.store.PartialEntry;
import io.kvorum.node.core.log.Log;
import io.kvorum.node.core.log.LogIdentity;
import io.kvorum.node.core.log.LogOptions;
import io.kvorum.node.core.raft.Entry;
import io.kvorum.node.core.raft.HardState;
import io.kvorum.node.core.raft.LogPosition;
import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.datadir.DataDirectory;
import io.kvorum.node.datadir.StateDirectory;
import io.kvorum.node.storage.log.SegmentDirectory;
import io.kvorum.node.storage.rocksdb.RocksStore;
import io.kvorum.node.storage.rocksdb.StoreSettings;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/// Writes a data directory as a member would, and abandons it at a chosen kind of moment.
final class CrashedMember {
  private static final LogOptions SMALL_SEGMENTS = new LogOptions(8_192, 4_096, 1, 0);

  /// What the member was doing.
  enum Moment {
    APPLYING,
    WRITING_THE_LOG,
    RECEIVING_A_SNAPSHOT,
    INSTALLING_A_SNAPSHOT,
    APPLYING_A_WIDE_ENTRY,
    COMPACTING
  }

  private final MemberHistory history = new MemberHistory();
  private final RandomGenerator random;
  private final DataDirectory directory;
  private final RocksStore store;
  private final KvStateMachine kv;
  private final Log log;

  private CrashedMember(Path data, RandomGenerator random) {
    this.random = random;
    Path empty = history.save(data.resolveSibling(data.getFileName() + ".empty"));
    new TestRestore(empty, data).run().success();
    directory = DataDirectory.open(data, data.resolve("member/log"));
    store = open(new StateDirectory(directory.directories().state()).newest());
    kv = KvStateMachine.open(store);
    DataDirectory.Identity identity = directory.identity().orElseThrow();
    log =
        Log.open(
            new SegmentDirectory(directory.directories().log()),
            SMALL_SEGMENTS,
            new LogIdentity(identity.clusterId(), identity.memberId()),
            () -> {});
  }

  /// Returns what the directory must be found to hold.
  static MemberHistory create(Path data, Moment moment, RandomGenerator random) throws IOException {
    var member = new CrashedMember(data, random);
    try {
      member.work();
      member.crash(moment);
    } finally {
      member.store.close();
      member.directory.close();
    }
    return member.history;
  }

  /// Creates a member whose log ends with a CORRUPT alarm, for itself or for another member.
  static void createWithAlarm(Path data, boolean isItsOwn, RandomGenerator random) {
    var member = new CrashedMember(data, random);
    try {
      long id = member.directory.identity().orElseThrow().memberId();
      long accused = isItsOwn ? id : id + 1;
      int level = KvStateMachine.MAX_FEATURE_LEVEL;
      member.append(
          Stream.of(
                  new Command.MemberAttributes(id, "default", List.of(), "3.6.0", level),
                  new Command.AlarmRequest(
                      Alarm.Action.ACTIVATE, accused, Alarm.Type.CORRUPT_MEMBER))
              .map(member.history::add)
              .toList());
    } finally {
      member.store.close();
      member.directory.close();
    }
  }

  private static RocksStore open(Path dir) {
    return RocksStore.open(dir, StoreSettings.DEFAULT, _ -> {});
  }

  private void work() {
    for (int batches = 5 + random.nextInt(10); batches > 0; batches--) {
      commit(history.addRandom(1 + random.nextInt(20), random));
      if (random.nextInt(4) == 0) {
        store.flush();
        log.compactTo(kv.appliedIndex());
      }
    }
  }

  private void commit(List<Entry> entries) {
    append(entries);
    MemberHistory.apply(kv, entries);
  }

  /// The log never learns that these entries are committed.
  private void append(List<Entry> entries) {
    long commit = entries.getFirst().index() - 1;
    log.append(entries, new HardState(MemberHistory.TERM, MemberId.NONE, commit));
    log.sync();
  }

  private void crash(Moment moment) throws IOException {
    switch (moment) {
      case APPLYING -> {
        // More than a reader of the log keeps in memory.
        append(List.of(history.add(MemberHistory.put("large", "x".repeat(1_100_000)))));
        append(history.addRandom(10, random));
      }
      case WRITING_THE_LOG -> tearTail();
      case RECEIVING_A_SNAPSHOT ->
          receive(List.of(MemberHistory.entry(next(), MemberHistory.put("a", "never"))));
      case INSTALLING_A_SNAPSHOT -> {
        Path received = receive(history.addRandom(20, random));
        new StateDirectory(directory.directories().state())
            .install(received, new LogPosition(MemberHistory.TERM, history.lastIndex()));
      }
      case APPLYING_A_WIDE_ENTRY -> applyPartly();
      case COMPACTING -> {
        commit(
            Stream.of("1", "2", "3")
                .map(value -> history.add(MemberHistory.put("a", value)))
                .toList());
        commit(List.of(history.add(new Command.Compact(history.revision()))));
        assertThat(new Compaction(store).step(2)).isTrue();
        assertThat(CompactionProgress.read(store.latest()).isInProgress()).isTrue();
        store.flush();
      }
    }
  }

  private long next() {
    return history.lastIndex() + 1;
  }

  private void tearTail() throws IOException {
    append(List.of(MemberHistory.entry(next(), MemberHistory.put("a", "never"))));
    Path segment = newestSegment(directory.directories().log());
    byte[] bytes = Files.readAllBytes(segment);
    int last = bytes.length - 1;
    while (bytes[last] == 0) {
      last--;
    }
    bytes[last] = 0;
    Files.write(segment, bytes);
  }

  static Path newestSegment(Path log) throws IOException {
    try (Stream<Path> files = Files.list(log)) {
      return files.filter(file -> file.toString().endsWith(".log")).sorted().toList().getLast();
    }
  }

  /// Creates a state that is ahead of the log.
  private Path receive(List<Entry> ahead) {
    Path received = directory.directories().received().resolve("snapshot");
    store.checkpoint(received);
    RocksStore copy = open(received);
    MemberHistory.apply(KvStateMachine.open(copy), ahead);
    copy.flush();
    copy.close();
    return received;
  }

  private void applyPartly() {
    commit(random.ints(100).mapToObj(n -> history.add(MemberHistory.put("w" + n, "v"))).toList());
    List<Entry> wide =
        List.of(history.add(new Command.DeleteRange(Bytes.utf8("w"), Bytes.utf8("x"), false)));
    append(wide);
    append(history.addRandom(5, random));
    KvStateMachine dying = KvStateMachine.open(dyingAfterOneWrite(), new ApplyBounds(512, 0, 0));
    assertThatThrownBy(() -> MemberHistory.apply(dying, wide)).hasMessage("killed");
    assertThat(PartialEntry.read(store.latest())).isNotNull();
    store.flush();
  }

  private KvStore dyingAfterOneWrite() {
    return (KvStore)
        Proxy.newProxyInstance(
            KvStore.class.getClassLoader(),
            new Class<?>[] {KvStore.class},
            (_, method, arguments) -> {
              Object result = method.invoke(store, arguments);
              if (method.getName().equals("write")) {
                throw new IllegalStateException("killed");
              }
              return result;
            });
  }
}
