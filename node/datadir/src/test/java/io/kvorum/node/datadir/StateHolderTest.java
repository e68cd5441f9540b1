package io.kvorum.node.datadir;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.core.kv.apply.Committed;
import io.kvorum.node.core.kv.apply.KvStateMachine;
import io.kvorum.node.core.kv.codec.CommandCodec;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.core.kv.store.StoredVersion;
import io.kvorum.node.core.raft.LogPosition;
import io.kvorum.node.storage.rocksdb.StoreFailure;
import io.kvorum.node.storage.rocksdb.StoreSettings;
import io.kvorum.testkit.Await;
import java.lang.management.BufferPoolMXBean;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The state of a member is replaced under those who use it.
final class StateHolderTest {

  private static final int REPLACEMENTS = 6;
  private static final int KEYS_A_TIME = 200;

  @TempDir Path directory;

  /// etcd replaced its state by a snapshot while a defragmentation rewrote it, and lost the one or
  /// the other.
  @Test
  void snapshotWhileDefragmenting_leavesTheStateWhole() throws Exception {
    var failed = new AtomicReference<@Nullable Throwable>();
    var home =
        new StateHolder(
            Files.createDirectory(directory.resolve("state")), StoreSettings.DEFAULT, failed::set);
    var done = new AtomicBoolean();
    Thread defragmenting = Thread.ofPlatform().start(() -> defragment(home, done, failed));
    for (int round = 1; round <= REPLACEMENTS; round++) {
      KvStateMachine kv = home.current().kv();
      put(kv);
      Path received = directory.resolve("received-" + round);
      home.current().store().checkpoint(received);
      var position = new LogPosition(1, kv.appliedIndex());
      home.replaceBy(received, position);
      home.logFollows(position);
      home.retireReplaced();
    }
    done.set(true);
    defragmenting.join();
    home.current().store().defragment();
    try (ReadView view = home.current().kv().view()) {
      assertThat(view.keys()).isEqualTo((long) REPLACEMENTS * KEYS_A_TIME);
      assertThat(view.revision()).isEqualTo((long) REPLACEMENTS * KEYS_A_TIME + 1);
    }
    home.close();
    assertThat(failed.get()).isNull();
  }

  @Test
  void replacedState_isDeletedAfterItsLastReader() throws Exception {
    var home =
        new StateHolder(
            Files.createDirectory(directory.resolve("state")), StoreSettings.DEFAULT, _ -> {});
    StateHolder.Opened old = home.current();
    put(old.kv());
    old.store().checkpoint(directory.resolve("received"));
    try (ReadView _ = old.kv().view()) {
      home.replaceBy(directory.resolve("received"), new LogPosition(1, old.kv().appliedIndex()));
      home.retireReplaced();
      put(home.current().kv());
      assertThat(old.path()).exists();
    }
    Await.until("it is deleted", Duration.ofMinutes(1), () -> Files.notExists(old.path()));
    home.close();
  }

  /// A slow client holds a view of the old state, so no collection could free a cache of its own.
  @Test
  void replacedState_handsOverItsCache_withoutItsKeys() throws Exception {
    var home =
        new StateHolder(
            Files.createDirectory(directory.resolve("state")),
            StoreSettings.forMember(1 << 30, 1 << 30),
            _ -> {});
    StateHolder.Opened old = home.current();
    old.store().checkpoint(directory.resolve("received"));
    put(old.kv(), 1);
    try (ReadView before = old.kv().view()) {
      long directBytes = directBytes();
      KvStateMachine kv = home.replaceBy(directory.resolve("received"), new LogPosition(1, 0)).kv();
      try (ReadView empty = kv.view()) {
        assertThat(firstByte(empty)).isNull();
      }
      put(kv, 2);

      assertThat(directBytes() - directBytes).as("new direct memory").isLessThan(KEYS_A_TIME * 500);
      assertThat(firstByte(before)).isEqualTo((byte) 1);
      try (ReadView after = kv.view()) {
        assertThat(firstByte(after)).isEqualTo((byte) 2);
      }
    }
    old.store().close();
    home.close();
  }

  private static long directBytes() {
    return ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class).stream()
        .filter(pool -> pool.getName().equals("direct"))
        .mapToLong(BufferPoolMXBean::getMemoryUsed)
        .sum();
  }

  private static @Nullable Byte firstByte(ReadView view) {
    StoredVersion found = view.present().get(Bytes.utf8("k1"));
    return found == null ? null : found.value().array()[0];
  }

  private static void put(KvStateMachine kv) {
    put(kv, 0);
  }

  private static void put(KvStateMachine kv, int firstByte) {
    var value = new byte[1_000];
    value[0] = (byte) firstByte;
    List<Committed> entries = new ArrayList<>();
    for (int i = 1; i <= KEYS_A_TIME; i++) {
      long index = kv.appliedIndex() + i;
      Command put = Command.Put.of(Bytes.utf8("k" + index), Bytes.wrap(value));
      entries.add(new Committed.CommandEntry(index, 1, CommandCodec.encode(index, put)));
    }
    kv.apply(entries).view().close();
  }

  private static void defragment(
      StateHolder home, AtomicBoolean done, AtomicReference<@Nullable Throwable> failed) {
    while (!done.get()) {
      try {
        home.current().store().defragment();
      } catch (StoreFailure failure) {
        // The state it meant was closed when it had just been replaced.
        if (failure.kind() != StoreFailure.Kind.MISUSED) {
          failed.set(failure);
        }
      }
    }
  }
}
