package io.kvorum.node.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.backup.ArchiveFixture.Restored;
import io.kvorum.node.backup.ArchiveFixture.Run;
import io.kvorum.node.backup.catalog.ArchiveListing;
import io.kvorum.node.backup.catalog.ArchiveWriter;
import io.kvorum.node.backup.catalog.BackupManifest;
import io.kvorum.node.backup.catalog.Timeline;
import io.kvorum.node.backup.destination.DestinationException;
import io.kvorum.node.backup.restore.RestorePoint;
import io.kvorum.node.backup.retention.RetentionPolicy;
import io.kvorum.node.backup.save.BackupOutcome;
import io.kvorum.node.backup.save.BackupRequest;
import io.kvorum.testkit.Seeds;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Mixes old volumes, new writers, failed runs, lost manifests and survivors' copies at one site.
/// Forks often have equal revisions, few keys and values, and the same large lease expires in all.
final class OldVolumesSimulationTest {
  private static final int STEPS = 6;

  /// Their deletion fills a backup's marks.
  private static final List<String> LEASED = IntStream.range(0, 16).mapToObj(i -> "l" + i).toList();

  private static final List<String> KEYS = List.of("a", "b", "c");

  @TempDir private Path directory;

  @Test
  void restoreWithoutAWarning_continuesEverySavedState() {
    Seeds.forEach(8, random -> new World(random).live());
  }

  @Test
  void hibernations_neverFork() {
    Seeds.forEach(4, random -> new World(random).hibernate());
  }

  private final class World {
    private final ArchiveFixture fixture = new ArchiveFixture(directory);
    private final RandomGenerator random;
    private final List<ModelStore> volumes = new ArrayList<>();

    /// The whole history of the store at each run, and at each that has succeeded.
    private final List<ModelState> offered = new ArrayList<>();

    private final List<ModelState> saved = new ArrayList<>();
    private final List<String> story = new ArrayList<>();
    private ModelStore store = fixture.store;
    private int serial;
    private int uid;

    private int callsUntilFault;

    World(RandomGenerator random) {
      this.random = random;
      store.write(KEYS, "v", 0);
      fixture.destination.atCall =
          () -> {
            if (--callsUntilFault == 0) {
              throw new DestinationException(DestinationException.Kind.UNAVAILABLE, "down", null);
            }
          };
    }

    void hibernate() {
      store.isEtcd = happens(4, "etcd");
      for (int step = 0; step < STEPS; step++) {
        store.elect();
        store.authRevision += random.nextInt(2);
        store.heldFrom = happens(2, "hold broken") ? 0 : store.heldFrom;
        writeUpTo(store.revision() + random.nextInt(5));
        maybeCompact();
        assertThat(run().timeline()).as("%s", story).isEqualTo("c1-1");
        assertThat(fixture.restore(new RestorePoint.Newest(), "").state().keysAt(store.revision()))
            .isEqualTo(store.state().keysAt(store.revision()));
      }
    }

    void live() {

      for (int step = 0; step < STEPS; step++) {
        fixture.now = fixture.now.plus(Duration.ofDays(1));
        volumes.add(copy(store));
        long goal = store.revision() + random.nextInt(4);
        if (happens(3, "old volumes")) {
          goal = random.nextInt(4) == 0 ? goal - 2 : store.revision() + random.nextInt(2);
          store = copy(volumes.get(random.nextInt(Math.max(0, step - 2), step + 1)));
          store.heldFrom = happens(2, "hold broken") ? 0 : store.heldFrom;
        }
        uid += happens(4, "applied again") ? 1 : 0;
        writeUpTo(goal);
        while (happens(10, "user added")) {
          store.users.add("u" + serial++);
          store.authRevision++;
        }
        maybeCompact();
        offered.add(store.state());
        if (!saved.isEmpty() && happens(10, "survivor")) {
          saveSurvivor();
        } else {
          backUp();
        }
        if (happens(6, "manifests lost")) {
          fixture.destination.objects.keySet().stream()
              .filter(name -> name.contains("/manifests/") && happens(2, name))
              .toList()
              .forEach(fixture.destination.objects::remove);
        }
        check();
      }
    }

    private void writeUpTo(long goal) {
      while (store.revision() < goal) {
        String key = KEYS.get(random.nextInt(KEYS.size()));
        boolean exists = store.state().keysAt(store.revision()).containsKey(key);
        switch ((int) (store.revision() % 3)) {
          case 2 -> store.write(LEASED, "v", 0);
          case 1 -> store.write(LEASED, "", 0);
          default -> store.write(List.of(key), exists && random.nextBoolean() ? "" : "v", 0);
        }
      }
    }

    private void maybeCompact() {
      if (happens(2, "compacted")) {
        store.compactRevision =
            Math.max(store.compactRevision, store.revision() - random.nextInt(2));
      }
    }

    private boolean happens(int oneIn, String what) {
      return random.nextInt(oneIn) == 0 && story.add(what);
    }

    private ModelStore copy(ModelStore from) {
      var copy = new ModelStore(() -> fixture.now);
      copy.startFrom(from);
      return copy;
    }

    private ArchiveWriter writer() {
      return new ArchiveWriter(
          "uid" + uid, "home", ArchiveWriter.Purpose.UNSTATED, List.of(), List.of(), "");
    }

    private void saveSurvivor() {

      var listing = new ArchiveListing(fixture.destination);
      Timeline own = listing.ancestry().current(store.clusterId, writer());
      story.add(
          fixture.saveSurvivor(
              listing.open(own, ArchiveWriter.Purpose.UNSTATED, List.of()), store, "s" + serial++));
    }

    private BackupOutcome run() {
      Run run = List.of(Run.values()).get(random.nextInt(3));
      var retention = new RetentionPolicy(1, Duration.ZERO, 0, 0, 0, 0);
      var labels = new BackupManifest.Labels("nightly", "");
      var request = new BackupRequest(labels, writer(), false, 1, 1_000, retention);
      List<String> changes =
          store.history.stream()
              .filter(change -> change.position() == 0)
              .map(change -> change.key() + "=" + change.value())
              .toList();
      story.add("%s of %s, held from %d".formatted(run, changes, store.heldFrom));
      return fixture.run(run, request, store);
    }

    private void backUp() {
      callsUntilFault = happens(5, "outage") ? random.nextInt(1, 30) : -1;
      int room = happens(6, "bucket full") ? random.nextInt(2, 5) : 1_000;
      fixture.destination.maxObjects = fixture.destination.objects.size() + room;
      try {
        story.add(run().timeline());
        saved.add(store.state());
      } catch (ArchiveException | DestinationException _) {
        story.add("failed");
      }
      callsUntilFault = -1;
      fixture.destination.maxObjects = Integer.MAX_VALUE;
    }

    private void check() {
      Restored restored;
      try {
        restored = fixture.restore(new RestorePoint.Newest(), "");
      } catch (ArchiveException _) {
        return;
      }
      if (restored.warnings().isEmpty()) {
        ModelState newest = restored.state();
        assertThat(offered.stream().anyMatch(each -> hasKeysOf(each, newest)))
            .as("no two histories are mixed: %s", story)
            .isTrue();
        for (ModelState each : saved) {
          assertThat(leadsTo(each, newest))
              .as("%d is continued: %s", each.revision(), story)
              .isTrue();
          assertThat(each.users()).as("%s", story).isSubsetOf(newest.users());
        }
      }
    }

    /// Histories may differ and meet again, so the way may lead through several.
    private boolean leadsTo(ModelState from, ModelState to) {
      return from.revision() >= to.revision()
          ? hasKeysOf(to, from)
          : offered.stream()
              .filter(next -> next.revision() > from.revision() && hasKeysOf(next, from))
              .anyMatch(next -> hasKeysOf(next, to) || leadsTo(next, to));
    }
  }

  /// Whether a history had exactly the keys of a state, at that state's revision.
  private static boolean hasKeysOf(ModelState history, ModelState state) {
    long revision = state.revision();
    return history.revision() >= revision
        && history.keysAt(revision).equals(state.keysAt(revision));
  }
}
