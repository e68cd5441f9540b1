package io.kvorum.node.archive;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.archive.ArchiveFixture.Restored;
import io.kvorum.node.archive.ArchiveFixture.Run;
import io.kvorum.node.archive.ModelState.Change;
import io.kvorum.node.archive.catalog.ArchiveListing;
import io.kvorum.node.archive.catalog.ArchiveWriter;
import io.kvorum.node.archive.catalog.BackupManifest;
import io.kvorum.node.archive.catalog.Timeline;
import io.kvorum.node.archive.destination.DestinationException;
import io.kvorum.node.archive.restore.RestorePoint;
import io.kvorum.node.archive.retention.RetentionPolicy;
import io.kvorum.node.archive.save.BackupRequest;
import io.kvorum.node.archive.save.SurvivorCopy;
import io.kvorum.testkit.Seeds;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Mixes old volumes, new writers, failed runs, lost manifests and survivors' copies at one site.
/// Forks often have equal revisions, and some changes are the same in all of them.
final class OldVolumesSimulationTest {
  private static final int STEPS = 6;

  @TempDir private Path folder;

  @Test
  void restoreWithoutAWarning_hasEverySavedWrite() {
    Seeds.forEach(8, random -> new World(random).live());
  }

  private final class World {
    private final ArchiveFixture fixture = new ArchiveFixture(folder);
    private final RandomGenerator random;
    private final List<ModelStore> volumes = new ArrayList<>();
    private final Set<Change> saved = new HashSet<>();
    private final Set<String> savedUsers = new HashSet<>();
    private final List<String> story = new ArrayList<>();
    private ModelStore store = fixture.store;
    private int serial;
    private int uid;
    private int process;
    private int callsUntilFault;

    World(RandomGenerator random) {
      this.random = random;
      store.isEtcd = happens(8, "etcd");
      fixture.destination.atCall =
          () -> {
            if (--callsUntilFault == 0) {
              throw new DestinationException(DestinationException.Kind.UNAVAILABLE, "down", null);
            }
          };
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
          process++;
        }
        uid += happens(2, "applied again") ? 1 : 0;
        while (store.revision() < goal) {
          boolean isCommon = store.revision() % 3 == 2;
          store.write(
              List.of(isCommon ? "k" + store.revision() : "k"), isCommon ? "v" : "v" + serial++, 0);
        }
        while (happens(4, "user added")) {
          store.users.add("u" + serial++);
          store.authRevision++;
        }
        if (happens(2, "compacted")) {
          store.compactRevision = store.revision();
        }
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

    private boolean happens(int oneIn, String what) {
      return random.nextInt(oneIn) == 0 && story.add(what);
    }

    private ModelStore copy(ModelStore from) {
      var copy = new ModelStore(() -> fixture.now);
      copy.history.addAll(from.history);
      copy.compactRevision = from.compactRevision;
      copy.heldFrom = from.heldFrom;
      copy.users.addAll(from.users);
      copy.authRevision = from.authRevision;
      copy.isEtcd = from.isEtcd;
      return copy;
    }

    private ArchiveWriter writer() {
      return new ArchiveWriter(
          "uid" + uid, "home", List.of("p" + process), fixture.now, List.of(), List.of(), "");
    }

    private void saveSurvivor() {
      Path file = folder.resolve("survivor.db");
      store.saveSnapshot(file);
      var listing = new ArchiveListing(fixture.destination);
      Timeline own = listing.ancestry().current(store.clusterId, writer());
      story.add(
          SurvivorCopy.upload(
              listing.open(own, own.ancestors()), file, "s" + serial++, fixture.now));
    }

    private void backUp() {
      Run run = List.of(Run.values()).get(random.nextInt(3));
      var retention = new RetentionPolicy(1, Duration.ZERO, 0, 0, 0, 0);
      var labels = new BackupManifest.Labels("nightly", "");
      var request = new BackupRequest(labels, writer(), false, 1, 1_000, retention);
      story.add(
          "%s of %s, held from %d"
              .formatted(run, store.history.stream().map(Change::value).toList(), store.heldFrom));
      callsUntilFault = happens(5, "outage") ? random.nextInt(1, 30) : -1;
      int room = happens(3, "bucket full") ? random.nextInt(2, 5) : 1_000;
      fixture.destination.maxObjects = fixture.destination.objects.size() + room;
      try {
        story.add(fixture.run(run, request, store).timeline());
        saved.addAll(store.history);
        savedUsers.addAll(store.users);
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
      List<Change> history = restored.state().history();
      if (restored.warnings().isEmpty()) {
        // Each value of "k" is written once, so its last change tells the whole history.
        List<Change> whole =
            Stream.concat(volumes.stream(), Stream.of(store))
                .filter(each -> each.history.containsAll(history))
                .findFirst()
                .map(each -> each.state().left(restored.state().revision(), -1))
                .orElseThrow(() -> new AssertionError("two histories are mixed: " + story));
        assertThat(saved).as("%s", story).isSubsetOf(whole);
        assertThat(savedUsers).as("%s", story).isSubsetOf(restored.state().users());
      }
    }
  }
}
