package io.kvorum.localkube.kubelet;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.localkube.json.Json;
import io.kvorum.localkube.json.PodJson;
import io.kvorum.node.net.files.FileTree;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// The directories behind a Pod's volumes. Claims are in `volumes/`, named after their
/// PersistentVolume. Other volumes are in the Pod's own directory, which is deleted with the Pod.
final class Volumes {

  /// A volume cannot be mounted. The container keeps waiting, and only an Event tells why.
  static final class Unmountable extends RuntimeException {
    private static final long serialVersionUID = 1L;

    Unmountable(String volume, @Nullable String why) {
      super("MountVolume.SetUp failed for volume \"%s\" : %s".formatted(volume, why));
    }
  }

  private final Path claims;
  private final Path pods;

  Volumes(Path stateDirectory) {
    this.claims = stateDirectory.resolve("volumes");
    this.pods = stateDirectory.resolve("pods");
  }

  /// The directory of a PersistentVolume.
  Path claim(String volumeName) {
    return claims.resolve(volumeName);
  }

  /// Creates and fills a Pod's volumes. Returns the local path for each mount path of a container,
  /// and for the file of its termination message.
  Map<String, Path> mounts(JsonNode container, ContainerCommand.Place place) {
    var byName = new LinkedHashMap<String, Path>();
    for (JsonNode volume : Json.items(place.pod(), "spec", "volumes")) {
      byName.put(Json.text(volume, "name"), directory(volume, place));
    }
    var mounts = new LinkedHashMap<String, Path>();
    for (JsonNode mount : Json.items(container, "volumeMounts")) {
      Path directory = byName.get(Json.text(mount, "name"));
      if (directory == null) {
        throw new ContainerCommand.Missing("no volume " + Json.text(mount, "name"));
      }
      String subPath = Json.text(mount, "subPath");
      Path local = directory.resolve(subPath);
      mounts.put(mountPath(mount), Files.exists(local) ? local : made(local));
    }
    Path own = pods.resolve(Json.uid(place.pod()));
    mounts.put(
        TerminationMessage.path(container),
        own.resolve("messages").resolve(Json.text(container, "name")));
    return mounts;
  }

  private static String mountPath(JsonNode mount) {
    return Json.text(mount, "mountPath").replaceAll("/$", "");
  }

  /// The local directories of the claims that a container mounts read-only. A directory stays
  /// writable if the container also has a writable mount in it.
  static List<Path> readOnly(JsonNode container, ContainerCommand.Place place) {
    var readOnly = new ArrayList<Path>();
    var writable = new ArrayList<Path>();
    for (JsonNode volume : Json.items(place.pod(), "spec", "volumes")) {
      for (JsonNode mount : Json.items(container, "volumeMounts")) {
        if (Json.text(mount, "name").equals(Json.text(volume, "name")) && isClaim(volume, place)) {
          boolean locked =
              Json.flag(mount, "readOnly")
                  || Json.flag(volume, "persistentVolumeClaim", "readOnly");
          (locked ? readOnly : writable)
              .add(Objects.requireNonNull(place.mounts().get(mountPath(mount))));
        }
      }
    }
    readOnly.removeIf(directory -> writable.stream().anyMatch(each -> each.startsWith(directory)));
    return readOnly;
  }

  private static boolean isClaim(JsonNode volume, ContainerCommand.Place place) {
    return !PodJson.claimName(place.pod(), volume).isEmpty();
  }

  /// Rewrites the contents of the Pod's volumes, except claims.
  void refresh(ContainerCommand.Place place) {
    for (JsonNode volume : Json.items(place.pod(), "spec", "volumes")) {
      if (!isClaim(volume, place)) {
        directory(volume, place);
      }
    }
  }

  /// Deletes the Pod's own directory.
  void remove(String podUid) {
    delete(pods.resolve(podUid));
  }

  private Path directory(JsonNode volume, ContainerCommand.Place place) {
    ObjectNode pod = place.pod();
    String name = Json.text(volume, "name");
    Path own = pods.resolve(Json.uid(pod)).resolve("volumes").resolve(name);
    if (isClaim(volume, place)) {
      return attach(volume, place);
    }
    try {
      fillOwn(made(own), volume, place);
    } catch (ContainerCommand.Missing e) {
      throw new Unmountable(name, e.getMessage());
    }
    return own;
  }

  /// The directory of a claim, if the Pod's node can reach it.
  private Path attach(JsonNode volume, ContainerCommand.Place place) {
    ObjectNode pod = place.pod();
    KubeletApi cluster = place.cluster();
    String name = PodJson.claimName(pod, volume);
    Optional<ObjectNode> claim = cluster.claims().get(Json.namespace(pod), name);
    ObjectNode bound =
        claim
            .flatMap(found -> cluster.volumes().get("", Json.text(found, "spec", "volumeName")))
            .orElseThrow(() ->
                new Unmountable(Json.text(volume, "name"), "claim " + name + " has no volume"));
    String node = Json.text(pod, "spec", "nodeName");
    if (!List.of("", node).contains(Provisioner.nodeOf(bound))) {
      throw new Unmountable(Json.text(volume, "name"), "no matching NodeSelectorTerms");
    }
    boolean elsewhere =
        cluster.pods().all().stream()
            .filter(other -> PodJson.uses(other, claim.orElseThrow()))
            .filter(other -> Json.text(other, "status", "phase").equals("Running"))
            .anyMatch(other -> !Json.text(other, "spec", "nodeName").equals(node));
    if (elsewhere
        && Json.texts(bound, "spec", "accessModes").stream()
            .noneMatch(mode -> mode.endsWith("Many"))) {
      throw new Unmountable(
          Json.text(volume, "name"), "Multi-Attach error: a Pod on another node uses the volume");
    }
    return made(claim(Json.name(bound)));
  }

  private static void fillOwn(Path own, JsonNode volume, ContainerCommand.Place place) {
    if (Json.has(volume, "configMap")) {
      fill(own, Json.at(volume, "configMap"), "configmaps", "name", place);
    } else if (Json.has(volume, "secret")) {
      fill(own, Json.at(volume, "secret"), "secrets", "secretName", place);
    } else if (Json.has(volume, "projected")) {
      for (JsonNode source : Json.items(volume, "projected", "sources")) {
        fill(own, Json.at(source, "configMap"), "configmaps", "name", place);
        fill(own, Json.at(source, "secret"), "secrets", "name", place);
      }
    } else if (!Json.has(volume, "emptyDir")) {
      throw new ContainerCommand.Missing("its type is not supported here");
    }
  }

  private static void fill(
      Path directory,
      @Nullable JsonNode source,
      String resource,
      String nameField,
      ContainerCommand.Place place) {
    if (source == null) {
      return;
    }
    Map<String, byte[]> entries =
        ConfigEntries.all(
            place, resource, Json.text(source, nameField), Json.flag(source, "optional"));
    var paths = new LinkedHashMap<String, String>();
    Json.items(source, "items")
        .forEach(item -> paths.put(Json.text(item, "key"), Json.text(item, "path")));
    for (String key : paths.keySet()) {
      if (!entries.containsKey(key) && !Json.flag(source, "optional")) {
        throw new ContainerCommand.Missing("references non-existent key: " + key);
      }
    }
    entries.forEach((key, value) -> {
      String path = paths.isEmpty() ? key : paths.get(key);
      if (path != null) {
        write(directory.resolve(path), value);
      }
    });
  }

  private static void write(Path file, byte[] value) {
    try {
      Files.createDirectories(file.getParent());
      if (!Files.exists(file) || !Arrays.equals(Files.readAllBytes(file), value)) {
        Path next = Files.write(file.resolveSibling("..next"), value);
        Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
      }
    } catch (IOException e) {
      throw new UncheckedIOException("cannot write the volume file " + file, e);
    }
  }

  private static Path made(Path directory) {
    try {
      return Files.createDirectories(directory);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot create the volume directory " + directory, e);
    }
  }

  /// Deletes a directory recursively.
  static void delete(Path directory) {
    try {
      FileTree.delete(directory);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot remove " + directory, e);
    }
  }
}
