package io.kvorum.localkube.kubelet;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.localkube.json.Json;
import io.kvorum.localkube.json.PodJson;
import java.util.List;
import java.util.function.UnaryOperator;

/// Provisions and reclaims volumes, which are local directories.
///
/// A volume is created when the first Pod that uses the claim is scheduled, and is tied to that
/// node like a local disk. With `volumeBindingMode: Immediate`, it is created immediately and works
/// on any node, like a network disk. A claim is protected from deletion while a Pod uses it.
final class Provisioner {

  private static final String PROTECTION = "kubernetes.io/pvc-protection";
  private static final String SELECTED_NODE = "volume.kubernetes.io/selected-node";
  private static final String CLASS = "local";

  private final KubeletApi cluster;
  private final Volumes volumes;

  Provisioner(KubeletApi cluster, Volumes volumes) {
    this.cluster = cluster;
    this.volumes = volumes;
  }

  /// The node a volume belongs to, "" for none.
  static String nodeOf(ObjectNode volume) {
    for (JsonNode term :
        Json.items(volume, "spec", "nodeAffinity", "required", "nodeSelectorTerms")) {
      for (JsonNode expression : Json.items(term, "matchExpressions")) {
        return Json.texts(expression, "values").getFirst();
      }
    }
    return "";
  }

  /// Reconciles all claims and volumes once.
  void reconcile(List<ObjectNode> claims, List<ObjectNode> volumeObjects, List<ObjectNode> pods) {
    for (ObjectNode claim : claims) {
      if (Json.has(claim, "metadata", "deletionTimestamp")) {
        maybeRelease(claim, pods);
      } else if (Json.text(claim, "status", "phase").equals("Bound")) {
        protect(claim);
        maybeGrow(claim, volumeObjects);
      } else if (!Json.text(claim, "status", "phase").equals("Lost")) {
        maybeBind(claim);
      }
    }
    for (ObjectNode volume : volumeObjects) {
      maybeReclaim(volume, claims);
    }
  }

  private void maybeBind(ObjectNode claim) {
    String node = Json.text(claim, "metadata", "annotations", SELECTED_NODE);
    if (isImmediate(claim)) {
      bind(claim, "");
    } else if (!node.isEmpty()) {
      bind(claim, node);
    }
  }

  private boolean isImmediate(ObjectNode claim) {
    return ofClass(claim, "volumeBindingMode").equals("Immediate");
  }

  /// Asks for the volume of an unbound claim on the node that the scheduler chose for its Pod.
  void selectNode(ObjectNode claim, String node) {
    if (Json.text(claim, "spec", "volumeName").isEmpty() && !isImmediate(claim)) {
      updateClaim(
          claim,
          next -> {
            Json.with(next, "metadata", "annotations").put(SELECTED_NODE, node);
            return next;
          });
    }
  }

  /// The node that a claim's volume is on or will be on, "" for any.
  static String nodeOfClaim(ObjectNode claim, List<ObjectNode> volumes) {
    String name = Json.text(claim, "spec", "volumeName");
    if (name.isEmpty()) {
      return Json.text(claim, "metadata", "annotations", SELECTED_NODE);
    }
    return volumes.stream()
        .filter(volume -> Json.text(volume, "metadata", "name").equals(name))
        .map(Provisioner::nodeOf)
        .findFirst()
        .orElse("");
  }

  private static List<String> accessModes(ObjectNode claim) {
    return Json.texts(claim, "spec", "accessModes");
  }

  private static String className(ObjectNode claim) {
    String stated = Json.text(claim, "spec", "storageClassName");
    return stated.isEmpty() ? CLASS : stated;
  }

  /// A field of the claim's StorageClass; empty if there is none.
  private String ofClass(ObjectNode claim, String field) {
    return cluster
        .get("storageclasses.storage.k8s.io", "", className(claim))
        .map(found -> Json.text(found, field))
        .orElse("");
  }

  private void bind(ObjectNode claim, String node) {
    String name = "pvc-" + Json.text(claim, "metadata", "uid");
    cluster.create("persistentvolumes", volume(name, claim, node));
    updateClaim(
        claim,
        next -> {
          Json.with(next, "spec").put("volumeName", name);
          ObjectNode status = Json.with(next, "status");
          status.put("phase", "Bound");
          status.set("accessModes", Json.strings(accessModes(claim)));
          JsonNode size = Json.at(next, "spec", "resources", "requests", "storage");
          if (size != null) {
            Json.with(status, "capacity").set("storage", size);
          }
          return next;
        });
    cluster.event(
        claim, "Normal", "ProvisioningSucceeded", "Successfully provisioned volume " + name);
  }

  /// A directory has no size limit, so a claim always gets the size that it requests.
  private void maybeGrow(ObjectNode claim, List<ObjectNode> volumeObjects) {
    JsonNode wanted = Json.at(claim, "spec", "resources", "requests", "storage");
    if (wanted == null || Json.same(wanted, Json.at(claim, "status", "capacity", "storage"))) {
      return;
    }
    String name = Json.text(claim, "spec", "volumeName");
    for (ObjectNode volume : volumeObjects) {
      if (Json.text(volume, "metadata", "name").equals(name)) {
        cluster.update(
            "persistentvolumes",
            "",
            name,
            next -> {
              Json.with(next, "spec", "capacity").set("storage", wanted);
              return next;
            });
      }
    }
    updateClaim(
        claim,
        next -> {
          Json.with(next, "status", "capacity").set("storage", wanted);
          return next;
        });
  }

  private ObjectNode volume(String name, ObjectNode claim, String node) {
    ObjectNode volume = Json.object();
    volume.put("apiVersion", "v1").put("kind", "PersistentVolume");
    volume.putObject("metadata").put("name", name);
    ObjectNode spec = volume.putObject("spec");
    JsonNode size = Json.at(claim, "spec", "resources", "requests", "storage");
    Json.with(spec, "capacity").put("storage", size == null ? "1Gi" : size.asText());
    spec.set("accessModes", Json.strings(accessModes(claim)));
    String policy = ofClass(claim, "reclaimPolicy");
    spec.put("persistentVolumeReclaimPolicy", policy.isEmpty() ? "Delete" : policy);
    spec.put("storageClassName", className(claim));
    spec.put("volumeMode", "Filesystem");
    Json.with(spec, "local").put("path", volumes.claim(name).toString());
    ObjectNode reference = spec.putObject("claimRef");
    reference.put("apiVersion", "v1").put("kind", "PersistentVolumeClaim");
    for (String field : List.of("name", "namespace", "uid")) {
      reference.put(field, Json.text(claim, "metadata", field));
    }
    if (!node.isEmpty()) {
      ObjectNode term =
          Json.with(spec, "nodeAffinity", "required").putArray("nodeSelectorTerms").addObject();
      ObjectNode expression = term.putArray("matchExpressions").addObject();
      expression.put("key", "kubernetes.io/hostname").put("operator", "In");
      expression.putArray("values").add(node);
    }
    volume.putObject("status").put("phase", "Bound");
    return volume;
  }

  private void protect(ObjectNode claim) {
    if (!Json.texts(claim, "metadata", "finalizers").contains(PROTECTION)) {
      updateClaim(
          claim,
          next -> {
            Json.withArray(Json.with(next, "metadata"), "finalizers").add(PROTECTION);
            return next;
          });
    }
  }

  /// A scheduled Pod protects its claims for as long as it exists, even when it has finished. Only
  /// the claim of an ephemeral volume is free earlier, because the Pod's deletion may wait for it.
  private static boolean protects(ObjectNode pod, ObjectNode claim) {
    boolean shutDown = Json.number(pod, -1, "metadata", "deletionGracePeriodSeconds") == 0;
    return !Json.text(pod, "spec", "nodeName").isEmpty()
        && PodJson.volumesOf(pod, claim).stream()
            .anyMatch(volume -> !(shutDown && volume.has("ephemeral")));
  }

  private void maybeRelease(ObjectNode claim, List<ObjectNode> pods) {
    boolean used = pods.stream().anyMatch(pod -> protects(pod, claim));
    List<String> finalizers = Json.texts(claim, "metadata", "finalizers");
    if (used) {
      return;
    }
    if (finalizers.contains(PROTECTION)) {
      updateClaim(
          claim,
          next -> {
            Json.with(next, "metadata")
                .set(
                    "finalizers",
                    Json.strings(
                        Json.texts(next, "metadata", "finalizers").stream()
                            .filter(each -> !each.equals(PROTECTION))
                            .toList()));
            return next;
          });
    } else if (finalizers.isEmpty()) {
      cluster.remove(
          "persistentvolumeclaims",
          Json.text(claim, "metadata", "namespace"),
          Json.text(claim, "metadata", "name"),
          Json.text(claim, "metadata", "uid"));
    }
  }

  private void updateClaim(ObjectNode claim, UnaryOperator<ObjectNode> change) {
    cluster.update(
        "persistentvolumeclaims",
        Json.text(claim, "metadata", "namespace"),
        Json.text(claim, "metadata", "name"),
        next ->
            Json.text(next, "metadata", "uid").equals(Json.text(claim, "metadata", "uid"))
                ? change.apply(next)
                : next);
  }

  private void maybeReclaim(ObjectNode volume, List<ObjectNode> claims) {
    String claimUid = Json.text(volume, "spec", "claimRef", "uid");
    boolean claimed =
        claims.stream().anyMatch(claim -> Json.text(claim, "metadata", "uid").equals(claimUid));
    if (claimed) {
      return;
    }
    String name = Json.text(volume, "metadata", "name");
    if (Json.text(volume, "spec", "persistentVolumeReclaimPolicy").equals("Retain")) {
      cluster.update(
          "persistentvolumes",
          "",
          name,
          next -> {
            Json.with(next, "status").put("phase", "Released");
            return next;
          });
    } else {
      Volumes.delete(volumes.claim(name));
      cluster.remove("persistentvolumes", "", name, Json.text(volume, "metadata", "uid"));
    }
  }
}
