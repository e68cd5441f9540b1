package io.kvorum.node.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.node.backup.ArchiveException.Reason;
import io.kvorum.node.backup.ArchiveFixture.Restored;
import io.kvorum.node.backup.ArchiveFixture.Run;
import io.kvorum.node.backup.catalog.ArchiveSummary;
import io.kvorum.node.backup.catalog.BackupManifest;
import io.kvorum.node.backup.catalog.BackupName;
import io.kvorum.node.backup.restore.RestorePoint;
import io.kvorum.node.backup.retention.Pruner;
import io.kvorum.node.backup.retention.RetentionPolicy;
import io.kvorum.node.backup.save.BackupOutcome;
import io.kvorum.node.backup.save.BackupRequest;
import io.kvorum.node.etcdformat.BackupFile;
import io.kvorum.node.etcdformat.bolt.BoltBucket;
import io.kvorum.node.etcdformat.bolt.BoltImage;
import io.kvorum.node.net.json.JsonTrees;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/// The rules of an archive that the simulation does not state.
final class ArchiveTest {

  private static final RetentionPolicy KEEP_ONE = new RetentionPolicy(1, Duration.ZERO, 0, 0, 0, 0);

  @TempDir private Path directory;
  private ArchiveFixture fixture;

  @BeforeEach
  void createFixture() {
    fixture = new ArchiveFixture(directory);
  }

  @Test
  void accountsAloneAreAChange_andTheirDamagedDeltaIsNotSkipped() {
    writeAnd(Run.FULL);
    assertThat(fixture.run(Run.DELTA).unchanged()).isTrue();
    fixture.store.users.add("alice");
    fixture.store.authRevision++;
    BackupName delta = fixture.run(Run.DELTA).backup().backup();
    assertThat(newest().state().users()).containsExactly("alice");
    alter(delta.manifestObject());
    assertThat(rejection(this::newest, Reason.DAMAGED))
        .startsWith("memory://c1/" + delta.manifestObject() + " is truncated or altered")
        .endsWith("restored is 2 (--revision 2)");
    assertThat(fixture.restore(new RestorePoint.AtRevision(2), "").warnings()).hasSize(1);
  }

  /// The hold keeps the skipped revisions readable, and they have no changes.
  @ParameterizedTest
  @EnumSource
  void promotedStandby_getsAFullBackup_evenIfItIsIdle(Run run) {
    writeAnd(Run.FULL);
    writeAnd(Run.DELTA);
    fixture.store.write(List.of("last"), "copied", 0);
    fixture.store.compactRevision = 1_000;
    fixture.store.atCall = () -> assertThat(fixture.destination.objects.size()).isLessThan(30);

    BackupName next = fixture.run(run).backup().backup();

    assertThat(next.isFull()).isTrue();
    assertThat(next.revision()).isEqualTo(1_000);
    assertThat(writeAnd(Run.DELTA).isFull()).isFalse();
    assertThat(newest().state().keysAt(1_001)).isEqualTo(fixture.store.state().keysAt(1_001));
    assertThat(fixture.restore(new RestorePoint.AtRevision(1_000), "").state().keysAt(1_000))
        .containsKey("last");
  }

  @Test
  void newestDeltaThatIsRemoved_isWarnedOf() {
    writeAnd(Run.FULL);
    BackupName removed = writeAnd(Run.DELTA);
    fixture.destination.objects.remove("c1/" + removed.manifestObject());
    assertThat(newest().warnings()).singleElement().asString().contains(removed.dataObject());
    fixture.destination.objects.remove("c1/" + removed.dataObject());
    assertThat(newest().warnings()).singleElement().asString().contains("is newer");
  }

  @Test
  void removedDelta_isNamedByItsSuccessor() {
    writeAnd(Run.FULL);
    BackupName removed = writeAnd(Run.DELTA);
    writeAnd(Run.DELTA);
    fixture.destination.objects.keySet().removeIf(name -> name.contains(removed.toString()));
    assertThat(rejection(this::newest, Reason.DAMAGED))
        .contains(removed.dataObject() + " is missing");
    assertThat(fixture.run(Run.DELTA).gap()).contains(removed.dataObject());
    assertThat(newest().state().revision()).isEqualTo(4);
  }

  @Test
  void afterDamage_theNextBackupStartsANewChain() {
    writeAnd(Run.FULL);
    BackupName delta = writeAnd(Run.DELTA);
    alter(delta.dataObject());
    assertThat(rejection(() -> fixture.run(Run.VERIFY), Reason.DAMAGED)).contains("its sha256 is");
    BackupOutcome next = fixture.run(Run.DELTA);
    assertThat(next.gap()).contains(delta.dataObject());
    assertThat(next.backup().backup().chain()).isGreaterThan(delta.chain());
    assertThat(fixture.run(Run.VERIFY).archive().verified()).isPresent();
  }

  @Test
  void mismatch_uploadsAndDeletesNoBackup_andEndsTheChain() {
    List<BackupName> before = List.of(writeAnd(Run.FULL), fixture.run(Run.FULL).backup().backup());
    fixture.store.isCorrupt = true;
    rejection(
        () -> fixture.run(Run.VERIFY, ArchiveFixture.request("", "", KEEP_ONE)),
        Reason.HASH_MISMATCH);
    assertThat(fixture.catalog().backups()).isEqualTo(before);
    assertThat(newest().warnings()).singleElement().asString().contains("failed a verification");
    assertThat(writeAnd(Run.DELTA).isFull()).isTrue();
  }

  @Test
  void wronglySavedFile_isNotUploadedAsVerified() {
    List<BackupName> before = List.of(writeAnd(Run.FULL), writeAnd(Run.DELTA));
    var other = new ModelStore(() -> fixture.now);
    other.write(List.of("k"), "other", 0);
    other.write(List.of("k"), "other", 0);
    fixture.afterSave = other::saveSnapshot;
    rejection(
        () -> fixture.run(Run.VERIFY, ArchiveFixture.request("", "", KEEP_ONE)), Reason.INTERNAL);
    assertThat(fixture.catalog().backups()).isEqualTo(before);
  }

  @Test
  void forkThatEndsWithTheSameChange_startsANewTimeline_andTheOldOneStays() {
    BackupRequest request = ArchiveFixture.request("", "", KEEP_ONE);
    fixture.store.write(List.of("a"), "old", 0);
    BackupName old = writeAnd(Run.FULL);
    fixture.store.forkAt(1);
    fixture.store.write(List.of("a"), "new", 0);
    write();
    assertThat(fixture.run(Run.DELTA, request).fork())
        .contains("--supersede=c1-1/1/3 --supersede-by=c1-2");
    for (int day = 0; day < 12; day++) {

      fixture.now = fixture.now.plus(Duration.ofDays(1));
      fixture.run(Run.FULL, request);
    }
    assertThat(fixture.catalog().backups()).containsExactly(old);
    rejection(this::newest, Reason.AMBIGUOUS_CLUSTER);
  }

  @Test
  void fullBackup_afterTheHoldBroke_tellsOfTheGap() {
    writeAnd(Run.FULL);
    writeAnd(Run.DELTA);
    write();
    write();
    write();
    fixture.store.heldFrom = 0;
    fixture.store.compactRevision = fixture.store.revision();
    assertThat(fixture.run(Run.FULL).gap()).contains("compacted its history since revision 3");
    write();
    assertThat(fixture.run(Run.FULL).gap()).isEmpty();
  }

  @Test
  void verification_needsNoHold_ifTheStoreCompactsDuringEachUpload() {
    fixture.destination.atCall =
        () -> {
          write();
          fixture.store.compactRevision = fixture.store.revision();
        };
    BackupRequest held = ArchiveFixture.request("a", "", KEEP_ONE);
    var request = new BackupRequest(held.labels(), held.writer(), false, 0, 1, KEEP_ONE);

    assertThat(fixture.run(Run.VERIFY, request).backup().verification()).isNotNull();
  }

  @Test
  void hold_movesOnlyAfterTheManifest() {
    writeAnd(Run.FULL);
    fixture.destination.atCall =
        () -> assertThat(fixture.store.heldFrom).as("while the archive is written").isEqualTo(2);
    writeAnd(Run.DELTA);
    assertThat(fixture.store.heldFrom).isEqualTo(3);
  }

  @Test
  void retention_reportsEachBackupThatItDeletes() {
    write();
    String full = fixture.run(Run.FULL).uri();
    write();
    String delta = fixture.run(Run.DELTA).uri();
    write();

    fixture.run(Run.FULL, ArchiveFixture.request("", "", KEEP_ONE));

    assertThat(fixture.deleted).containsExactlyInAnyOrder(full, delta);
  }

  @Test
  void ownerAndId() {
    BackupManifest first =
        fixture.run(Run.FULL, ArchiveFixture.request("a", "1", KEEP_ONE)).backup();
    write();
    assertThat(fixture.run(Run.FULL, ArchiveFixture.request("a", "1", KEEP_ONE)).backup())
        .isEqualTo(first);
    BackupRequest other = ArchiveFixture.request("b", "", KEEP_ONE);
    assertThat(rejection(() -> fixture.run(Run.FULL, other), Reason.DESTINATION_IN_USE))
        .contains("belongs to \"a\"");
    fixture.run(Run.FULL, new BackupRequest(other.labels(), other.writer(), true, 0, 1, KEEP_ONE));
    rejection(() -> new Pruner(fixture.catalog()).deleteAll("a"), Reason.DESTINATION_IN_USE);
    assertThat(new Pruner(fixture.catalog()).deleteAll("b")).isPositive();
    assertThat(fixture.catalog().backups()).containsExactly(first.backup());
    assertThat(new Pruner(fixture.catalog()).deleteAll("")).isOne();
    assertThat(fixture.destination.objects).isEmpty();
  }

  @Test
  void delete_takesOnlyTheDeltasThatNeedTheBackup() {
    BackupName first = writeAnd(Run.FULL);
    writeAnd(Run.DELTA);
    BackupName second = fixture.run(Run.FULL).backup().backup();
    BackupName last = writeAnd(Run.DELTA);
    assertThat(new Pruner(fixture.catalog()).deleteWithDeltas(first, "")).isEqualTo(2);
    assertThat(fixture.catalog().backups()).containsExactly(second, last);
  }

  @Test
  void delete_byACopyOfTheStoreBackup_isRejected() {
    BackupName made =
        fixture.run(Run.FULL, ArchiveFixture.request("", "uid", KEEP_ONE)).backup().backup();
    rejection(
        () -> new Pruner(fixture.catalog()).deleteWithDeltas(made, "copy"),
        Reason.DESTINATION_IN_USE);
    assertThat(new Pruner(fixture.catalog()).deleteWithDeltas(made, "uid")).isOne();
  }

  @ParameterizedTest
  @EnumSource(names = {"FULL", "DELTA"})
  void delete_ofOneRun_takesNoDeltaOfAnother(Run type) {
    BackupRequest schedule = ArchiveFixture.request("schedule", "", RetentionPolicy.KEEP_ALL);
    if (type == Run.DELTA) {
      fixture.run(Run.FULL, schedule);
    }
    write();
    BackupRequest once = ArchiveFixture.request("", "uid", RetentionPolicy.KEEP_ALL);
    BackupName made = fixture.run(type, once).backup().backup();
    write();
    BackupName newest = fixture.run(Run.DELTA, schedule).backup().backup();
    rejection(
        () -> new Pruner(fixture.catalog()).deleteWithDeltas(made, "uid"),
        Reason.DESTINATION_IN_USE);
    assertThat(fixture.catalog().backups()).contains(made, newest);
  }

  @Test
  void orphan_isRemovedOnlyAfterADay() {
    BackupRequest request = ArchiveFixture.request("", "", KEEP_ONE);
    fixture.run(Run.FULL);
    BackupName orphan = fixture.run(Run.FULL).backup().backup();
    fixture.destination.objects.remove("c1/" + orphan.manifestObject());
    fixture.run(Run.FULL, request);
    assertThat(fixture.catalog().orphans()).containsExactly(orphan);
    fixture.now = fixture.now.plus(Duration.ofHours(25));
    fixture.run(Run.FULL, request);
    assertThat(fixture.destination.objects).as("writer, data, manifest and number").hasSize(4);
  }

  @Test
  void fullBackupWithoutASoundManifest_staysAsLongAsThePolicySays() {
    BackupRequest request =
        ArchiveFixture.request("", "", new RetentionPolicy(1, Duration.ZERO, 0, 0, 0, 3));
    BackupName january = writeAnd(Run.FULL);
    fixture.now = fixture.now.plus(Duration.ofDays(32));
    BackupName february = writeAnd(Run.FULL);
    fixture.now = fixture.now.plus(Duration.ofDays(32));
    writeAnd(Run.FULL);
    fixture.destination.objects.remove("c1/" + january.manifestObject());
    alter(february.manifestObject());
    for (int month = 3; month <= 6; month++) {
      fixture.run(Run.FULL, request);
      fixture.now = fixture.now.plus(Duration.ofDays(32));
      Map<String, ?> left = fixture.catalog().objects();
      assertThat(left.containsKey(january.dataObject())).isEqualTo(month < 4);
      assertThat(left.containsKey(february.dataObject())).isEqualTo(month < 5);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "store, other, $.store is missing",
    "clusterID, other, $.store.clusterID is missing",
    "stateRevision, other, $.contents.stateRevision is missing",
    "'\"members\":[', '\"members\":[null],\"other\":[', $.store.members[] is missing",
    "'\"sizeBytes\"', '\"sizeBytes\":{},\"other\"', $.sizeBytes is missing or invalid",
    "'\"sizeBytes\"', '\"sizeBytes\":\"\",\"other\"', $.sizeBytes is missing or invalid",
    "'\"sizeBytes\"', '\"sizeBytes\":null,\"other\"', $.sizeBytes is missing or invalid",
    "'\"sizeBytes\"', '\"sizeBytes\":1.5,\"other\"', $.sizeBytes is missing or invalid",
    "'\"sizeBytes\"', '\"sizeBytes\":9223372036854775808,\"other\"', out of range",
    "'\"format\":1', '\"format\":2,\"ratio\":0.0001', has format 2",
    "'\"format\":1', '\"format\":2,\"verification\":[]', has format 2"
  })
  void intactManifestThatCannotBeRead_isAnError_andNothingIsDeleted(
      String from, String to, String error) {
    writeAnd(Run.FULL);
    String object = "c1/" + writeAnd(Run.FULL).manifestObject();
    writeAnd(Run.FULL);
    fixture.destination.objects.computeIfPresent(object, (_, json) -> edited(json, from, to));
    var before = List.copyOf(fixture.destination.objects.keySet());

    ThrowingCallable prune = () -> new Pruner(fixture.catalog()).apply(KEEP_ONE, "");

    assertThat(rejection(prune, Reason.INVALID_ARGUMENT)).contains(object, error);
    assertThat(fixture.destination.objects).containsOnlyKeys(before);
  }

  /// The listing alone would call its data missing.
  @ParameterizedTest
  @EnumSource
  void laterFormatThatNamesItsDataOtherwise_isNotTakenForDamage(Run run) {
    writeAnd(Run.FULL);
    BackupName later = writeAnd(Run.DELTA);
    Map<String, byte[]> objects = fixture.destination.objects;
    objects.computeIfPresent(
        "c1/" + later.manifestObject(), (_, json) -> edited(json, "\"format\":1", "\"format\":2"));
    String data = "c1/" + later.dataObject();
    objects.put(data + ".zst", Objects.requireNonNull(objects.remove(data)));
    var before = List.copyOf(objects.keySet());

    assertThat(rejection(() -> writeAnd(run), Reason.INVALID_ARGUMENT)).contains("has format 2");
    assertThat(rejection(this::newest, Reason.INVALID_ARGUMENT)).contains("has format 2");
    assertThat(objects).containsOnlyKeys(before);
  }

  @Test
  void fullBackupWhoseFileHasALaterFormat_getsNoDeltasApplied() throws IOException {
    BackupName full = writeAnd(Run.FULL);
    BackupName delta = writeAnd(Run.DELTA);
    var image = new ByteArrayOutputStream();
    Map<byte[], byte[]> meta = Map.of("kvorumFormat".getBytes(UTF_8), new byte[] {9});
    BoltImage.layOut(List.of(BoltBucket.of("key", Map.of()), BoltBucket.of("meta", meta)))
        .writeTo((bytes, length) -> image.write(bytes, 0, length));
    byte[] later = Arrays.copyOf(image.toByteArray(), Math.toIntExact(full.sizeBytes()));
    String oldHash = fixture.catalog().manifest(full).orElseThrow().sha256();
    String hash = HexFormat.of().formatHex(BackupFile.sha256().digest(later));
    fixture.destination.objects.put("c1/" + full.dataObject(), later);
    for (BackupName name : List.of(full, delta)) {
      fixture.destination.objects.computeIfPresent(
          "c1/" + name.manifestObject(), (_, json) -> edited(json, oldHash, hash));
    }

    assertThat(rejection(this::newest, Reason.INVALID_ARGUMENT))
        .contains(full.dataObject(), "has format 9, but this version supports formats up to 1");
  }

  /// Retention plans by names, and so has no other reason to read a delta's manifest.
  @ParameterizedTest
  @ValueSource(strings = {"retention", "one", "all"})
  void deltaOfALaterFormat_isNeverDeleted_norIsItsBase(String deletion) {
    BackupName full = writeAnd(Run.FULL);
    BackupName delta = writeAnd(Run.DELTA);
    writeAnd(Run.FULL);
    fixture.destination.objects.computeIfPresent(
        "c1/" + delta.manifestObject(), (_, json) -> edited(json, "\"format\":1", "\"format\":2"));
    var pruner = new Pruner(fixture.catalog());

    ThrowingCallable delete =
        switch (deletion) {
          case "retention" -> () -> pruner.apply(KEEP_ONE, "");
          case "one" -> () -> pruner.deleteWithDeltas(full, "");
          default -> () -> pruner.deleteAll("");
        };

    assertThat(rejection(delete, Reason.INVALID_ARGUMENT))
        .contains(delta.manifestObject() + " has format 2, and this ctl reads up to 1");
    assertThat(fixture.catalog().backups()).contains(full, delta);
    assertThat(fixture.destination.objects)
        .containsKeys("c1/" + full.dataObject(), "c1/" + delta.dataObject());
  }

  @ParameterizedTest
  @CsvSource({"0.50", "1e3", "\"\\u2028\"", "\"\\u003c \\\" \\\\\""})
  void manifestOfAnotherJsonLibrary_isIntact(String value) {
    BackupName full = writeAnd(Run.FULL);
    fixture.destination.objects.computeIfPresent(
        "c1/" + full.manifestObject(),
        (_, json) -> edited(json, "\"format\":1", "\"format\":1,\"other\":" + value));

    assertThat(fixture.catalog().manifest(full)).isPresent();
  }

  /// Edits a manifest's compact JSON, and corrects its checksum.
  private static byte[] edited(byte[] manifest, String from, String to) {
    ObjectNode fields = JsonTrees.parseObject(new String(manifest, UTF_8));
    fields.remove("checksum");
    String compact = fields.toString().replace(from, to);
    String hash = HexFormat.of().formatHex(BackupFile.sha256().digest(compact.getBytes(UTF_8)));
    return compact.replaceFirst("}$", ",\n  \"checksum\": \"" + hash + "\"\n}\n").getBytes(UTF_8);
  }

  @Test
  void allManifestsRemoved_namesTheFile_andRestoresNoOtherCluster() {
    BackupName full = writeAnd(Run.FULL);
    Map<String, byte[]> before = Map.copyOf(fixture.destination.objects);
    fixture.destination.objects.remove("c1/" + full.manifestObject());
    assertThat(rejection(this::newest, Reason.DAMAGED)).endsWith(full.dataObject());
    before.forEach(
        (name, bytes) -> fixture.destination.objects.put("d" + name.substring(1), bytes));
    rejection(this::newest, Reason.AMBIGUOUS_CLUSTER);
  }

  @Test
  void newestManifestsRemoved_restoresAnOlderStateOnlyIfAsked() {
    BackupName full = writeAnd(Run.FULL);
    for (BackupName delta : List.of(writeAnd(Run.DELTA), writeAnd(Run.DELTA))) {
      fixture.destination.objects.remove("c1/" + delta.manifestObject());
    }
    assertThat(rejection(this::newest, Reason.DAMAGED)).endsWith("(--backup " + full + ")");
    assertThat(fixture.restore(new RestorePoint.Newest(), full.toString()).last()).isEqualTo(full);
  }

  @Test
  void fullDestination_getsRoomFromAStricterPolicy() {
    writeAnd(Run.FULL);
    writeAnd(Run.FULL);
    BackupName newest = writeAnd(Run.FULL);
    fixture.destination.maxObjects = fixture.destination.objects.size();
    BackupRequest request = ArchiveFixture.request("", "", KEEP_ONE);
    assertThatThrownBy(() -> fixture.run(Run.FULL, request)).hasMessage("full");
    assertThat(fixture.catalog().backups()).filteredOn(BackupName::isFull).containsExactly(newest);
    assertThat(fixture.run(Run.FULL, request).warnings()).isEmpty();
  }

  @Test
  void backupThatIsTooLargeForAnObject_isRejectedBeforeItsUpload() {
    fixture.destination.maxObjectBytes = 1_000;
    assertThat(rejection(() -> writeAnd(Run.FULL), Reason.DESTINATION_FULL))
        .endsWith("use a directory instead");
    assertThat(fixture.destination.objects).containsOnlyKeys("c1/writer");
  }

  @Test
  void deleteAll_leavesAnothersFileThatHasNoManifest() {
    BackupName foreign = writeAnd(Run.FULL);
    fixture.destination.objects.remove("c1/" + foreign.manifestObject());
    fixture.run(Run.FULL, ArchiveFixture.request("a", "", KEEP_ONE));
    assertThat(new Pruner(fixture.catalog()).deleteAll("a")).isOne();
    assertThat(fixture.catalog().orphans()).containsExactly(foreign);
  }

  @Test
  void longChain_costsNoReadForEachDelta() {
    writeAnd(Run.VERIFY);
    for (int i = 0; i < 30; i++) {
      writeAnd(Run.DELTA);
    }
    write();
    fixture.destination.reads = 0;
    fixture.run(Run.DELTA, ArchiveFixture.request("", "", KEEP_ONE));
    assertThat(ArchiveSummary.of(fixture.catalog()).restorable()).hasSize(32);
    assertThat(fixture.destination.reads).isLessThan(6);
  }

  @Test
  void survivorBehindTheArchive_doesNotBecomeItsNewestState() {
    write();
    var survivor = new ModelStore(() -> fixture.now);
    survivor.startFrom(fixture.store);
    writeAnd(Run.FULL);

    String copy = fixture.saveSurvivor(fixture.catalog(), survivor, "ab");
    assertThat(fixture.saveSurvivor(fixture.catalog(), survivor, "ab")).isEqualTo(copy);
    assertThat(newest().state().revision()).isEqualTo(3);
    assertThat(
            fixture
                .restore(new RestorePoint.Newest(), copy.replaceAll(".*/|\\.db", ""))
                .state()
                .revision())
        .isEqualTo(2);
  }

  @Test
  void severalClusters_areListed() {
    writeAnd(Run.FULL);
    Map.copyOf(fixture.destination.objects)
        .forEach((name, bytes) -> fixture.destination.objects.put("d" + name.substring(1), bytes));
    assertThat(rejection(this::newest, Reason.AMBIGUOUS_CLUSTER))
        .endsWith(
            "c1-1 (revision 2 of 2027-01-01T00:00:00Z), d1-1 (revision 2 of 2027-01-01T00:00:00Z)");
  }

  @Test
  void workDirectoryOfAKilledRun_isRemoved_butNotOneInUse() throws IOException {
    Files.createFile(directory.resolve("kvorum-work-1.lock"));
    Path abandoned = Files.createDirectories(directory.resolve("kvorum-work-1/data"));
    try (WorkDirectory running = WorkDirectory.in(directory)) {
      Path file = Files.createFile(running.newPath("file"));
      WorkDirectory.in(directory).close();
      assertThat(abandoned).doesNotExist();
      assertThat(file).exists();
    }
    assertThat(directory).isEmptyDirectory();
  }

  private void write() {
    fixture.store.write(List.of("k"), "v" + fixture.store.revision(), 0);
  }

  private BackupName writeAnd(Run run) {
    write();
    return fixture.run(run).backup().backup();
  }

  private Restored newest() {
    return fixture.restore(new RestorePoint.Newest(), "");
  }

  private void alter(String object) {
    Objects.requireNonNull(fixture.destination.objects.get("c1/" + object))[40] ^= 1;
  }

  private static String rejection(ThrowingCallable work, Reason reason) {
    ArchiveException failure = catchThrowableOfType(ArchiveException.class, work);
    assertThat(failure).extracting(ArchiveException::reason).isEqualTo(reason);
    return failure.text();
  }
}
