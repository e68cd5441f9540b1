package io.kvorum.plugin;

import io.kvorum.crds.StoreCluster;
import io.kvorum.plugin.RollbackPlan.Patch;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// What a rollback has recorded in the annotations of its StoreCluster.
///
/// The edit that stops the StoreCluster also notes the restored directory in [#KEY], with the
/// generation that the edit makes. A later run starts etcd from there only at that generation:
/// after another edit the cluster may have run again, so the copy may be old.
///
/// @param statefulSet another one than the noted one has no such directory
record RollbackNote(StoreCluster store, String statefulSet) {
  static final String KEY = "kvorum.io/rollback";

  /// No Pod shows the members' repository once they have stopped.
  private static final String IMAGE = KEY + "-image";

  /// The directory whose data etcd may have started from, and the one that it was started from.
  private static final String REPLACING = KEY + "-replacing";

  private static final String FINISHED = KEY + "-finished";

  /// Whether a rollback of version 0.1.0 has made the directory. That version blocked and replaced
  /// nothing, and mounted the directory as a `subPath`.
  static boolean isMountedDirectory(String name) {
    return name.matches("restored-\\d+-\\d+");
  }

  /// The restored directory; empty if no rollback has stopped the cluster.
  Optional<String> directory() {
    return annotation(KEY).map(note -> note.replaceFirst("@.*", ""));
  }

  boolean isCurrent() {
    return directory().map(each -> text(each, generation())).equals(annotation(KEY));
  }

  boolean isReplacing() {
    return annotation(REPLACING).equals(directory());
  }

  boolean isFinished() {
    return annotation(FINISHED).equals(directory());
  }

  Optional<String> image() {
    return annotation(IMAGE);
  }

  long generation() {
    return store.getMetadata().getGeneration();
  }

  Patch stopStore(String directory, String image) {
    var edits = new ArrayList<>(List.of(Patch.requireSameSpec(store)));
    if (store.getMetadata().getAnnotations().isEmpty()) {
      edits.add(Patch.set("/metadata/annotations", Map.of()));
    }
    edits.add(set(KEY, text(directory, generation() + 1)));
    edits.add(set(IMAGE, image));
    edits.add(Patch.set("/spec/replicas", 0));
    return new Patch(store, edits);
  }

  /// @param generation that of the stopped StoreCluster
  Patch beginReplacing(String directory, long generation) {
    return new Patch(
        store,
        List.of(Patch.require("/metadata/generation", generation), set(REPLACING, directory)));
  }

  Patch finish(String directory) {
    return new Patch(store, List.of(set(FINISHED, directory)));
  }

  /// The suffix keeps version 0.1.0 from resuming. It would mount a directory whose data has moved.
  private String text(String directory, long generation) {
    return "%s@%d/%s%s"
        .formatted(
            directory, generation, statefulSet, isMountedDirectory(directory) ? "" : "/in-place");
  }

  private Optional<String> annotation(String key) {
    return Optional.ofNullable(store.getMetadata().getAnnotations().get(key));
  }

  private static Map<String, Object> set(String key, String value) {
    return Patch.set("/metadata/annotations/" + key.replace("/", "~1"), value);
  }
}
