package io.kvorum.node.datadir.offline;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.node.core.kv.apply.Compaction;
import io.kvorum.node.core.kv.apply.KvStateMachine;
import io.kvorum.node.core.kv.auth.Accounts;
import io.kvorum.node.core.kv.auth.AuthRole;
import io.kvorum.node.core.kv.model.AuthCommand;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.kv.model.Identity;
import io.kvorum.node.core.kv.model.Lease;
import io.kvorum.node.core.kv.model.Standby;
import io.kvorum.node.core.kv.model.Tenant;
import io.kvorum.node.core.kv.read.HistoryWalk;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.core.kv.store.KvStore;
import io.kvorum.node.core.kv.store.Rows;
import io.kvorum.node.core.kv.store.StandbyRows;
import io.kvorum.node.core.replica.Lineage;
import io.kvorum.node.core.replica.StateOrigin;
import io.kvorum.node.datadir.DataDirectory;
import io.kvorum.node.datadir.StateDirectory;
import io.kvorum.node.datadir.StateHolder;
import io.kvorum.node.datadir.offline.CrashedMember.Moment;
import io.kvorum.node.etcdformat.BackupContents;
import io.kvorum.node.etcdformat.BackupFile;
import io.kvorum.node.etcdformat.bolt.BoltFile;
import io.kvorum.node.proto.standby.StandbyRecord;
import io.kvorum.node.storage.rocksdb.StoreSettings;
import io.kvorum.testkit.Seeds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A restore can be repeated, compacts as a member does, and never removes a member.
final class RestoreTest {
  /// What a restore creates in `member/`, the last first.
  private static final List<String> CREATED =
      List.of(
          "RESTORED",
          "log/0000000000000001.log",
          "state/generation-00000001/CURRENT",
          "state/generation-00000001",
          "RESTORING",
          "FORMAT",
          ".");

  private static final AuthCommand.SetTenant TENANT =
      new AuthCommand.SetTenant("kvorum:tenant:a:a/", new Tenant(Bytes.utf8("a/"), 0));

  @TempDir Path directory;
  private final MemberHistory history = new MemberHistory();
  private int restores;

  @Test
  void compact_givesTheHashAndRowsOfACompactedMember() {
    Seeds.forEachSeed(
        2,
        (seed, random) -> {
          var source = new MemberHistory();
          source.addRandom(150, random);
          // The backup may hold a compaction that has not begun, is running, or has ended.
          var _ = new Compaction(source.store).step(random.nextInt(1, 100));
          Path backup = source.save(directory.resolve("source.db"));
          long at;
          try (ReadView view = source.view()) {
            at = random.nextLong(Math.max(1, view.compactRevision()), view.revision() + 1);
          }
          source.add(new Command.Compact(at));
          Path data = directory.resolve("data" + seed);
          new TestRestore(backup, data).compact(at).run().success();

          Path again = directory.resolve("again.db");
          var saved = OfflineRun.save(again, data);
          assertThat(saved.number("hash")).isEqualTo(source.hash());
          var compaction = new Compaction(source.store);
          while (compaction.step(1_000)) {
            // Each call is one step.
          }
          assertThat(changes(again)).isEqualTo(changes(source.save(backup)));
        });
  }

  /// Members with different origins would reject each other.
  @Test
  void restoresOfOneBackup_haveOneOrigin_thoughEachSaltsTheOperatorsPassword() throws IOException {
    Path password = Files.writeString(directory.resolve("password"), "secret");
    Path backup = history.save(directory.resolve("one.db"));
    var origins = new ArrayList<StateOrigin>();
    for (String member : List.of("a", "b")) {
      withRestored(
          new TestRestore(backup, directory.resolve(member)).password(password),
          kv -> {
            try (ReadView view = kv.view()) {
              origins.add(Lineage.of(view).origin());
            }
          });
    }

    assertThat(origins.getFirst()).isNotEqualTo(StateOrigin.EMPTY).isEqualTo(origins.getLast());
  }

  @Test
  void alteredValue_isFoundByTheHash_andASoundFileCanFollow() throws IOException {
    history.add(MemberHistory.put("k", "v".repeat(600_000)));
    Path backup = history.save(directory.resolve("altered.db"));
    byte[] bytes = Files.readAllBytes(backup);
    bytes[bytes.length / 2] ^= 1;
    Files.write(backup, bytes);
    new TestRestore(backup, directory.resolve("new"))
        .run()
        .assertFailed("Damaged", "expected sha256");
    assertThat(directory.resolve("new/member/IDENTITY")).doesNotExist();
    new TestRestore(history.save(backup), directory.resolve("new")).run().success();
  }

  @Test
  void keyBeyondTheLimit_isReported_alsoForAStandby() {
    history.add(MemberHistory.put("k".repeat(8_193), "v"));

    restore(directory.resolve("new"))
        .run()
        .assertFailed("InvalidArgument", "revision 2 has 8193 bytes");
    restore(directory.resolve("standby"))
        .standbyOf(7)
        .run()
        .assertFailed("InvalidArgument", "8193 bytes");
  }

  /// The member may have missed the opening, so clients may have seen later revisions.
  @Test
  void copyOfAStandby_isBumped_butAnImportIsNot() {
    history.add(MemberHistory.put("k", "v"));
    Path old = directory.resolve("old");
    assertThat(restore(old).standbyOf(0).bump(1000).run().number("revision")).isEqualTo(2);
    OfflineRun copy = restore(directory.resolve("new")).copyOf(old).bump(1000).run();
    assertThat(copy.number("revision")).isEqualTo(1002);
  }

  /// The source has bumped its own revision. A promotion that the member has missed counts from it.
  @Test
  void copyOfAStandby_isBumpedFromItsSourcesRevision() {
    Path old = directory.resolve("old");
    restore(old).standbyOf(7).run().success();
    var record = StandbyRecord.newBuilder();
    record.getSourceBuilder().setClusterId(7).setRevision(5_000);
    var home =
        new StateHolder(old.resolve("member/state"), StoreSettings.forHeap(1L << 28), _ -> {});
    try {
      KvStore store = home.current().store();
      KvStore.Batch batch = store.newBatch();
      StandbyRows.write(
          batch, new Standby(1, Standby.Mode.CLOSED, Bytes.wrap(record.build().toByteArray())));
      store.write(batch);
      store.flush();
    } finally {
      home.close();
    }
    Path plain = directory.resolve("plain");
    assertThat(restore(plain).copyOf(old).run().number("revision")).isEqualTo(1);

    OfflineRun bumped = restore(directory.resolve("new")).copyOf(plain).bump(1000).run();

    assertThat(bumped.number("revision")).isEqualTo(6_000);
  }

  @Test
  void repeatedRestore_hasTheSameResult_withItsBumpAndFence() {
    history.addRandom(20, new SplittableRandom(1));
    RestoreRequest bumped = newRestore().bump(1000).request();
    var request = new RestoreRequest(bumped.options(), bumped.member(), true, true);
    assertThat(request.checkTarget()).isEmpty();

    RestoreResult result =
        request.run(
            directory.resolve("backup.db"),
            new RestoreRequest.Origin.Backup(),
            new OfflineProgress("starting"));

    assertThat(result.fenced()).isTrue();
    assertThat(request.checkTarget()).contains(result);
  }

  @Test
  void missingFile_hasItsOwnReason() {
    new TestRestore(Path.of("gone.db"), directory).run().assertFailed("NoBackup", "gone.db");
  }

  @Test
  void compactOutsideTheBackup_isRejected() {
    List.of("1", "2", "3").forEach(value -> history.add(MemberHistory.put("k", value)));
    history.add(new Command.Compact(3));
    for (long revision : List.of(2L, 5L)) {
      restore(directory.resolve("data"))
          .compact(revision)
          .run()
          .assertFailed("OutOfRange", "holds revisions 3 to 4");
    }
  }

  @Test
  void restoreThatWasKilledAtAnyStep_isBegunAgain() throws IOException {
    history.addRandom(50, new SplittableRandom(1));
    Path data = directory.resolve("volume");
    Files.createDirectories(data.resolve("lost+found"));
    Path member = data.resolve("member");
    ObjectNode result = restore(data).run().success();
    for (int undone = 0; undone <= CREATED.size(); undone++) {
      Files.move(member.resolve("IDENTITY"), member.resolve("RESTORING"));
      CREATED
          .subList(0, undone)
          .forEach(name -> StateDirectory.delete(member.resolve(name).normalize()));
      if (Files.exists(member.resolve("RESTORING"))) {
        assertThatThrownBy(() -> DataDirectory.open(data, member.resolve("log")))
            .hasMessageContaining("unfinished restore");
        OfflineRun.inspect(data).assertFailed("Damaged", "unfinished restore");
        new TestRestore(Path.of("any.db"), data)
            .run()
            .assertFailed("DataDirNotEmpty", "unfinished restore; remove it");
      }
      assertThat(restore(data).run().success()).isEqualTo(result);
      assertThat(OfflineRun.inspect(data).number("hash")).isEqualTo(history.hash());
    }
    Map<Path, String> finished = OfflineRun.fingerprint(data);
    var again = new TestRestore(Path.of("gone.db"), data).ifMissing().run();
    assertThat(again.success()).isEqualTo(result);
    assertThat(OfflineRun.fingerprint(data)).isEqualTo(finished);
  }

  @Test
  void whatAMemberHasRunOn_isNeverRemoved() throws IOException {
    Path data = directory.resolve("data");
    var _ = CrashedMember.create(data, Moment.COMPACTING, new SplittableRandom(1));
    Map<Path, String> before = OfflineRun.fingerprint(data);
    restore(data).run().success();
    restore(data).token("other").run().assertFailed("DataDirNotEmpty", "a member's data");
    Path itsLog = data.resolve("member/log");
    Path other = directory.resolve("other");
    restore(other).logIn(itsLog).run().assertFailed("DataDirNotEmpty", "a member's data");
    assertThat(OfflineRun.fingerprint(data)).isEqualTo(before);

    restore(other).compact(99).run().assertFailed("OutOfRange", "cannot compact");
    restore(other)
        .logIn(itsLog)
        .run()
        .assertFailed("DataDirNotEmpty", "a member has run on this log");
    OfflineRun.inspect(data).success();

    for (String lost : List.of("RESTORED", "IDENTITY")) {
      Files.delete(data.resolve("member").resolve(lost));
      before = OfflineRun.fingerprint(data);
      restore(data).run().assertFailed("DataDirNotEmpty", "a member's data");
      assertThat(OfflineRun.fingerprint(data)).isEqualTo(before);
    }
  }

  @Test
  void leaseThatOnlyKeysName_getsADefaultTtl() throws IOException {
    for (long id : List.of(-7L, 1L, 2L)) {
      history.add(new Command.LeaseGrant(id, 10));
      history.add(new Command.Put(Bytes.utf8("k" + id), Bytes.EMPTY, id, false, false, false));
    }
    history.add(MemberHistory.put("k2", "without its lease"));
    KvStore.Batch batch = history.store.newBatch();
    List.of(-7L, 2L).forEach(id -> batch.delete(KvStore.Space.LEASE, Rows.leaseKey(id)));
    history.store.write(batch);

    Path data = directory.resolve("data");
    assertThat(restore(data).run().number("leases")).isEqualTo(2);
    Path saved = directory.resolve("saved.db");
    OfflineRun.save(saved, data).success();
    List<Lease> leases = read(saved, BackupContents::leases);
    assertThat(leases).containsOnly(new Lease(-7, 60, 0), new Lease(1, 10, 0));
  }

  private void addTenant() {
    List.of(
            new AuthCommand.UserAdd("root", "old", false),
            new AuthCommand.GrantRole("root", "root"),
            new AuthCommand.UserAdd("by-hand", "old", false),
            new AuthCommand.UserAdd("a/app~1", "old", false),
            new AuthCommand.SetOwner("kvorum:user:a/app", "uid"),
            new AuthCommand.RoleAdd(TENANT.role()),
            new AuthCommand.GrantRole("a/app~1", TENANT.role()),
            TENANT,
            new AuthCommand.Enable())
        .forEach(history::add);
  }

  private void withRestored(TestRestore restore, Consumer<KvStateMachine> check) {
    restore.run().success();
    Path data = restore.data();
    var state =
        new StateHolder(data.resolve("member/state"), StoreSettings.forHeap(1L << 28), _ -> {});
    try {
      check.accept(KvStateMachine.open(state.current().store()));
    } finally {
      state.close();
    }
  }

  private static Accounts accounts(KvStateMachine kv) {
    try (ReadView view = kv.view()) {
      return view.accounts();
    }
  }

  private static void apply(KvStateMachine kv, Identity caller, Command command) {
    MemberHistory.apply(
        kv,
        List.of(MemberHistory.entry(kv.appliedIndex() + 1, new Command.OnBehalf(caller, command))));
  }

  @Test
  void accounts_awaitADecision_unlessTheyAreAStandbys() {
    addTenant();

    withRestored(newRestore().standbyOf(0), kv -> assertThat(accounts(kv).isDecided()).isTrue());
    withRestored(
        newRestore(),
        kv -> {
          assertThat(accounts(kv).enabled()).isTrue();
          assertThat(accounts(kv).isDecided()).isFalse();
          apply(kv, Identity.CLUSTER, new AuthCommand.Enable());
          assertThat(accounts(kv).isDecided()).isTrue();
        });
  }

  @Test
  void accounts_ofATenant_keepItsLeasesWithoutKeys() {
    addTenant();
    var tenant = new Identity("a/app~1", 100, true);
    List.of(1L, 2L, 3L)
        .forEach(id -> history.add(new Command.OnBehalf(tenant, new Command.LeaseGrant(id, 10))));

    withRestored(
        newRestore(),
        kv -> {
          // A backup has no limits, so nobody is a tenant yet.
          apply(kv, tenant, new Command.LeaseRevoke(1));
          apply(kv, Identity.CLUSTER, TENANT);
          apply(kv, tenant, new Command.LeaseRevoke(2));
          apply(kv, new Identity("by-hand", 100, true), new Command.LeaseRevoke(3));
          try (ReadView view = kv.view()) {
            assertThat(view.leases()).map(Lease::id).containsExactly(3L);
          }
        });
  }

  @Test
  void owner_isKeptByABackup_andClearedByAnImport() {
    addTenant();

    withRestored(newRestore(), kv -> assertThat(owners(kv)).containsExactly("", "uid"));
    withRestored(newRestore().standbyOf(1), kv -> assertThat(owners(kv)).containsExactly("", ""));
  }

  private static List<String> owners(KvStateMachine kv) {
    return accounts(kv).roles().stream().map(AuthRole::owner).toList();
  }

  @Test
  void operatorsPassword_replacesThoseOfTheBuiltInUsers_andNoOther() throws IOException {
    history.add(new AuthCommand.UserAdd("kvorum-backup", "old", false));
    addTenant();
    history.add(new Command.OnBehalf(Identity.CLUSTER, new AuthCommand.Disable()));

    withRestored(
        newRestore().password(Files.writeString(directory.resolve("password"), "new")),
        kv -> {
          assertThat(accounts(kv).enabled()).isTrue();
          assertThat(accounts(kv).users())
              .map(each -> each.name() + " " + each.passwordHash().substring(0, 2))
              .containsExactly(
                  "a/app~1 ol", "by-hand ol", "kvorum-backup $2", "kvorum-operator $2", "root $2");
        });
  }

  private TestRestore newRestore() {
    restores++;
    return restore(directory.resolve("data" + restores));
  }

  private TestRestore restore(Path data) {
    return new TestRestore(history.save(directory.resolve("backup.db")), data).ifMissing();
  }

  private static List<HistoryWalk.Change> changes(Path backup) throws IOException {
    var changes = new ArrayList<HistoryWalk.Change>();
    var _ = read(backup, contents -> contents.forEachChange(changes::add));
    return changes;
  }

  private static <T> T read(Path backup, Function<BackupContents, T> reader) throws IOException {
    try (BackupFile file = BackupFile.open(backup)) {
      return reader.apply(new BackupContents(BoltFile.open(file)));
    }
  }
}
