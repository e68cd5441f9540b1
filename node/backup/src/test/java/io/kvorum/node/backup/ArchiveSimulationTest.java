package io.kvorum.node.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.backup.ArchiveException.Reason;
import io.kvorum.node.backup.ArchiveFixture.Restored;
import io.kvorum.node.backup.ArchiveFixture.Run;
import io.kvorum.node.backup.ModelState.Change;
import io.kvorum.node.backup.catalog.ArchiveListing;
import io.kvorum.node.backup.catalog.BackupName;
import io.kvorum.node.backup.catalog.Catalog;
import io.kvorum.node.backup.destination.DestinationException;
import io.kvorum.node.backup.restore.RestorePoint;
import io.kvorum.node.backup.retention.RetentionPolicy;
import io.kvorum.node.backup.save.BackupOutcome;
import io.kvorum.node.backup.save.BackupRequest;
import io.kvorum.testkit.Seeds;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.random.RandomGenerator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Runs backups against a modelled store, and checks every restore against the model. Each seed
/// turns on some kinds of faults, and promises what must hold without the others.
final class ArchiveSimulationTest {

  private static final int STEPS = 20;
  private static final Pattern OFFER =
      Pattern.compile("restored is (\\d+) \\(--(?:revision \\d+|backup (\\S+))\\)");

  @TempDir private Path directory;

  @Test
  void everyRestore_equalsTheModel_orIsRejected() {
    var seen = new TreeSet<String>();
    Seeds.forEach(6, random -> new World(new ArchiveFixture(directory), random, seen).live());
    assertThat(directory).isEmptyDirectory();
    if (System.getProperty("seed") == null && System.getProperty("seeds") == null) {
      assertThat(seen).contains("killed", "second writer", "fork", "DAMAGED", "OUT_OF_RANGE");
    }
  }

  private static final class World {
    private final ArchiveFixture fixture;
    private final ModelStore store;
    private final MemoryDestination destination;
    private final RandomGenerator random;
    private final Set<String> seen;
    private final RetentionPolicy retention;
    private final boolean tampers;
    private final boolean forks;
    private final boolean jumps;
    private final boolean races;

    /// The history that each backup was taken from.
    private final Map<BackupName, List<Change>> histories = new HashMap<>();

    private int values;
    private int callsUntilFault;

    World(ArchiveFixture fixture, RandomGenerator random, Set<String> seen) {
      this.fixture = fixture;
      this.random = random;
      this.seen = seen;
      fixture.timeline = ModelStore.CLUSTER_ID + "-1";
      store = fixture.store;
      destination = fixture.destination;
      store.isEtcd = oneIn(12);
      retention =
          random.nextBoolean()
              ? RetentionPolicy.KEEP_ALL
              : new RetentionPolicy(
                  random.nextInt(1, 4), Duration.ZERO, 0, 0, random.nextInt(2), 0);
      tampers = oneIn(2);
      forks = oneIn(3);
      jumps = oneIn(3);
      races = oneIn(2);
    }

    private boolean oneIn(int chances) {
      return random.nextInt(chances) == 0;
    }

    void live() {
      for (int step = 0; step < STEPS; step++) {
        for (int writes = random.nextInt(6); writes > 0; writes--) {
          change();
        }
        misfortune();
        backUp();
        if (!histories.isEmpty()) {
          restoreSomePoint();
        }
      }
    }

    private void change() {
      fixture.now = fixture.now.plus(Duration.ofMinutes(random.nextInt(1, 300)));
      long lease = random.nextLong(1, 4);
      String key = "k" + random.nextInt(6);
      switch (random.nextInt(10)) {
        case 0 -> store.revoke(lease);
        case 1 -> {
          store.users.add("u" + values++);
          store.authRevision++;
        }
        case 2 -> store.compactRevision = Math.max(store.compactRevision, recentRevision());
        case 3 -> store.write(List.of(key, key + "a", key + "b"), "v" + values++, 0);
        case 4 -> store.write(List.of(key), "", 0);
        case 5 -> {
          store.leases.add(lease);
          store.write(List.of(key), "v" + values++, lease);
        }
        default -> store.write(List.of(key), "v" + values++, 0);
      }
      // It draws nothing, and changes rarely enough that some deltas leave the tree out.
      store.v2Index += key.equals("k0") ? 1 : 0;
    }

    private long recentRevision() {
      return Math.max(1, store.revision() - random.nextInt(4));
    }

    private void misfortune() {
      if (jumps && oneIn(6)) {
        fixture.now = fixture.now.plus(Duration.ofDays(random.nextInt(-400, 400)));
      }
      if (forks && oneIn(5)) {
        store.forkAt(oneIn(4) ? 1 : Math.max(1, store.revision() - random.nextInt(12)));
        for (int writes = random.nextInt(16); writes > 0; writes--) {
          change();
        }
      }
      if (forks && oneIn(10)) {
        store.heldFrom = 0;
      }
      List<String> names =
          destination.objects.keySet().stream().filter(name -> !name.contains("/owner/")).toList();
      if (tampers && oneIn(2) && !names.isEmpty()) {
        tamper(names.get(random.nextInt(names.size())));
      }
      if (oneIn(10) && !names.isEmpty()) {
        destination.locked.add(names.get(random.nextInt(names.size())));
      }
    }

    private void tamper(String name) {
      byte[] bytes = Objects.requireNonNull(destination.objects.remove(name)).clone();
      if (bytes.length > 0 && random.nextBoolean()) {
        bytes[random.nextInt(bytes.length)] ^= (byte) (1 << random.nextInt(8));
        destination.objects.put(name, bytes);
      } else if (random.nextBoolean()) {
        destination.objects.put(name, Arrays.copyOf(bytes, random.nextInt(bytes.length + 1)));
      }
    }

    private void backUp() {
      boolean disturbed = oneIn(3);
      callsUntilFault = disturbed ? random.nextInt(1, 30) : -1;
      destination.atCall = this::maybeFault;
      store.atCall = this::maybeFault;
      BackupOutcome outcome = runSome();
      callsUntilFault = -1;
      var listing = new ArchiveListing(destination);
      listing
          .ancestry()
          .saved()
          .flatMap(each -> listing.catalog(each).backups().stream())
          .forEach(name -> histories.putIfAbsent(name, List.copyOf(store.history)));
      fixture.timeline = outcome == null ? fixture.timeline : outcome.timeline();
      if (outcome != null && !outcome.fork().isEmpty()) {
        assertThat(forks).as("a fork is seen only if there is one").isTrue();
        seen.add("fork");
      }
      if (outcome != null && !disturbed) {
        requireStoresState();
      }
    }

    private @Nullable BackupOutcome runSome() {
      Run run = random.nextBoolean() ? Run.DELTA : List.of(Run.values()).get(random.nextInt(3));
      BackupRequest request =
          oneIn(8)
              ? ArchiveFixture.request("", "", RetentionPolicy.KEEP_ALL)
              : ArchiveFixture.request("schedule", "", retention);
      try {
        return fixture.run(run, request);
      } catch (Kill | DestinationException _) {
        seen.add("killed");
      } catch (ArchiveException e) {
        // The other writer's retention may delete what a verification is about to read.
        assertThat(e.reason()).as(e.text()).isEqualTo(Reason.DAMAGED);
        assertThat(tampers || (races && !retention.equals(RetentionPolicy.KEEP_ALL)))
            .as(e.text())
            .isTrue();
      }
      return null;
    }

    private void maybeFault() {
      if (--callsUntilFault != 0) {
        return;
      }
      switch (random.nextInt(races ? 5 : 3)) {
        case 0 -> throw new Kill();
        case 1 -> throw new DestinationException(DestinationException.Kind.FULL, "full", null);
        case 2 -> change();
        default -> {
          seen.add("second writer");
          change();
          var _ = runSome();
          change();
        }
      }
    }

    /// After a run that nothing disturbed, the newest state is the store's.
    private void requireStoresState() {
      Restored restored = restore(new RestorePoint.Newest());
      if (restored != null) {
        assertThat(restored.state().revision()).isEqualTo(store.revision());
        assertThat(restored.state().keysAt(store.revision()))
            .isEqualTo(store.state().keysAt(store.revision()));
        if (restored.warnings().isEmpty()) {
          assertThat(restored.state().users()).isEqualTo(store.users);
          assertThat(restored.state().leases()).isEqualTo(store.leases);
          assertThat(restored.state().v2Index()).isEqualTo(store.v2Index);
        }
      }
    }

    private void restoreSomePoint() {
      Catalog catalog = fixture.catalog();
      long newest = catalog.newest().map(BackupName::revision).orElse(1L);
      long revision = random.nextLong(1, newest + 2);
      Instant time = Instant.ofEpochMilli(store.writtenMillis.getOrDefault(revision, 0L) + 1);
      boolean byTime = random.nextBoolean();
      Restored restored =
          restore(byTime ? new RestorePoint.AtTime(time) : new RestorePoint.AtRevision(revision));
      if (restored != null && !byTime) {
        assertThat(restored.state().revision()).isEqualTo(revision);
      }
      if (restored != null && byTime && !jumps && !forks) {
        assertThat(restored.state().revision()).isLessThanOrEqualTo(revision);
      }
      boolean whole = retention.equals(RetentionPolicy.KEEP_ALL) && !store.isEtcd;
      if (whole && !tampers && !forks && !jumps && !races) {
        requireNoGap(catalog, revision, restored, byTime);
      }
    }

    /// Every revision between the oldest backup and the newest delta can be restored.
    private void requireNoGap(
        Catalog catalog, long revision, @Nullable Restored restored, boolean byTime) {
      List<BackupName> deltas = catalog.backups().stream().filter(name -> !name.isFull()).toList();
      if (!deltas.isEmpty()
          && revision > deltas.getFirst().afterRevision()
          && revision <= deltas.getLast().revision()) {
        assertThat(restored).as("revision %d, by time: %b", revision, byTime).isNotNull();
        assertThat(Objects.requireNonNull(restored).state().revision()).isEqualTo(revision);
      }
    }

    /// Restores a point and compares it with the model. Null if it is rejected for a true reason.
    private @Nullable Restored restore(RestorePoint point) {
      try {
        return checked(fixture.restore(point, ""));
      } catch (ArchiveException e) {
        seen.add(e.reason().name());
        if (e.reason() == Reason.OUT_OF_RANGE) {
          assertThat(point).as(e.text()).isNotEqualTo(new RestorePoint.Newest());
          return null;
        }
        assertThat(tampers).as(e.text()).isTrue();
        assertThat(e.reason()).as(e.text()).isIn(Reason.DAMAGED, Reason.NO_BACKUP);
        assertThat(e.text()).startsWith("memory://");
        Matcher offer = OFFER.matcher(e.text());
        if (offer.find()) {
          long revision = Long.parseLong(offer.group(1));
          Restored offered =
              offer.group(2) == null
                  ? fixture.restore(new RestorePoint.AtRevision(revision), "")
                  : fixture.restore(new RestorePoint.Newest(), offer.group(2));
          assertThat(checked(offered).state().revision()).isEqualTo(revision);
        }
        return null;
      }
    }

    private Restored checked(Restored restored) {
      ModelState state = restored.state();
      if (!tampers && !races) {
        assertThat(restored.warnings()).noneMatch(warning -> warning.contains("API v2"));
      }
      List<Change> history = Objects.requireNonNull(histories.get(restored.last()));
      var model =
          new ModelState(history, -1, state.leases(), state.users(), state.authRevision(), 0);
      assertThat(state.left(state.revision(), state.compactRevision()))
          .isEqualTo(model.left(state.revision(), state.compactRevision()));
      assertThat(state.keysAt(state.revision()).values())
          .allMatch(change -> change.lease() == 0 || state.leases().contains(change.lease()));
      return restored;
    }
  }
}
