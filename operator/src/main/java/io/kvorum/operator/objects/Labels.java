package io.kvorum.operator.objects;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;
import io.kvorum.crds.MetadataSpec;
import io.kvorum.operator.model.Naming;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The labels and annotations that identify a cluster's objects.
public final class Labels {

  public static final String CLUSTER = "kvorum.io/cluster";
  public static final String CLUSTER_UID = "kvorum.io/cluster-uid";
  public static final String MEMBER = "kvorum.io/member";
  public static final String ROLE = "kvorum.io/role";
  public static final String TEMPLATE = "kvorum.io/template-hash";
  public static final String SPEC = "kvorum.io/spec-hash";
  public static final String TRUST = "kvorum.io/trust-hash";
  public static final String CLIENT_SCHEME = "kvorum.io/client-scheme";

  /// The prefix of a Pod annotation, followed by the plane. Its value is the version of the bundle
  /// that the operator is waiting for.
  public static final String AWAITED_BUNDLE = "kvorum.io/awaited-bundle-";

  /// On a Pod: the IDs that the store must have before its member admits clients.
  public static final String AWAITED_ACCOUNTS = "kvorum.io/awaited-accounts";

  /// On a Secret: since when applications can load the CAs in its `ca.crt`.
  public static final String OVERLAP_SINCE = "kvorum.io/overlap-since";

  /// On a volume claim: the scheme of the member's peer URL. It may still be http after the member
  /// has switched to https, but never the reverse.
  public static final String PEER_SCHEME = "kvorum.io/peer-scheme";

  /// On a volume claim: the client TLS that its cluster keeps, as JSON. See [KeptAccess].
  public static final String CLIENT_TLS = "kvorum.io/client-tls";

  /// On a volume claim: the places that hold backups of its data, one on each line.
  public static final String BACKUP_PLACES = "kvorum.io/backup-places";

  /// On a volume claim: the namespace in which it was made. Its data names the members there.
  public static final String NAMESPACE = "kvorum.io/namespace";

  /// On a volume claim: `spec.storage.size` in bytes when the operator last asked for space. A
  /// claim that somebody else has expanded is not too large.
  public static final String SIZE = "kvorum.io/storage-size";

  /// On a volume claim: `spec.storage.storageClassName` when it was created.
  static final String CLASS = "kvorum.io/storage-class";

  /// On a Pod: the nodes and zones that the operator has kept it away from.
  public static final String AVOIDED_TOPOLOGY = "kvorum.io/avoided-topology";

  /// On a Job and its Pods: the name of the cluster that it works for.
  public static final String JOB_OF = "kvorum.io/job-of";

  /// On the Pod of an agent: the name of its standby.
  public static final String AGENT_OF = "kvorum.io/agent-of";

  /// On a Service that a cut-over has redirected: etcd's selector and target ports, as JSON.
  public static final String FORMER_SELECTOR = "kvorum.io/former-selector";

  public static final String FORMER_PORTS = "kvorum.io/former-ports";

  /// On a Job: the UID of the object that it was made for.
  public static final String OWNER_UID = "kvorum.io/owner-uid";

  /// On a Job: `true` if its work volume is a claim that the user did not ask for.
  public static final String DEFAULT_CLAIM = "kvorum.io/default-claim";

  /// On a Job: `true` if it is smaller than a member, and so may run only beside an old one.
  public static final String BESIDE_MEMBER = "kvorum.io/beside-member";

  /// On a claim: the UID of the StoreMember that it was created for, or was seen healthy on it.
  public static final String CREATED_FOR = "kvorum.io/created-for";

  /// On a claim: `true` if the store has all its writes. Its member has yet to vote, or has left.
  public static final String REDUNDANT = "kvorum.io/redundant";

  /// On the first member's claim: `true` until its restore has ended, and it gets a Pod.
  public static final String AWAITS_RESTORE = "kvorum.io/awaits-restore";

  /// On a claim: a hash of the `spec.bootstrap.restore` that its cluster was restored from.
  public static final String RESTORED_FROM = "kvorum.io/restored-from";

  /// On a claim: `true` if it holds other data than the store. It is neither deleted nor adopted.
  public static final String OTHER_DATA = "kvorum.io/other-data";

  /// On an adopted object: the UID of the StoreCluster that left it.
  public static final String ADOPTED_FROM = "kvorum.io/adopted-from";

  /// On a claim that a recovery has kept: the name of its StoreCluster.
  public static final String RETIRED_FROM = "kvorum.io/retired-from";

  /// On the survivor's kept claim: the cluster ID of its data. Other claims may hold other stores.
  public static final String FORMER_CLUSTER_ID = "kvorum.io/former-cluster-id";

  /// On a claim that a recovery has kept: the old claim with the latest data.
  public static final String SURVIVOR = "kvorum.io/survivor";

  /// On a claim that a recovery has kept: the new claim.
  public static final String SUCCESSOR = "kvorum.io/successor";

  /// On a claim that a recovery has kept: the new cluster ID.
  public static final String SUCCESSOR_CLUSTER_ID = "kvorum.io/successor-cluster-id";

  /// On a StoreBackup: the name of the schedule that created it.
  public static final String SCHEDULE = "kvorum.io/schedule";

  /// On the Secret of a StoreUser: that object's name.
  public static final String USER = "kvorum.io/user";

  /// On the Secret of a user: when its credentials took the place of others.
  public static final String ROTATED_AT = "kvorum.io/rotated-at";

  /// Delays the deletion of a StoreCluster until the operator has applied the retention policy, and
  /// rolled back a cut-over.
  public static final String FINALIZER = "kvorum.io/volumes";

  /// Deployment tools prune objects that have their value of this label but are not in their
  /// manifests.
  public static final String INSTANCE = "app.kubernetes.io/instance";

  /// The keys that an object has from the spec, so that they can be removed again.
  private static final String INHERITED_LABELS = "kvorum.io/inherited-labels";

  private static final String INHERITED_ANNOTATIONS = "kvorum.io/inherited-annotations";

  /// The standard labels that the operator sets itself.
  private static final Set<String> STANDARD =
      Set.of("app.kubernetes.io/name", INSTANCE, "app.kubernetes.io/managed-by");

  private Labels() {}

  /// A copy of an object's metadata with these labels and annotations, and without those that it
  /// had inherited before.
  public static ObjectMeta inherit(ObjectMeta metadata, MetadataSpec wanted) {
    ObjectMeta copy = metadata.edit().build();
    var labels = new TreeMap<>(wanted.allLabels());
    labels.keySet().removeAll(STANDARD);
    copy.setLabels(new TreeMap<>(metadata.getLabels()));
    copy.setAnnotations(new TreeMap<>(metadata.getAnnotations()));
    inherit(copy, copy.getLabels(), labels, INHERITED_LABELS);
    inherit(copy, copy.getAnnotations(), wanted.allAnnotations(), INHERITED_ANNOTATIONS);
    return copy;
  }

  private static void inherit(
      ObjectMeta metadata, Map<String, String> own, Map<String, String> wanted, String keys) {
    String before = metadata.getAnnotations().remove(keys);
    if (before != null) {
      Stream.of(before.split(",", -1)).forEach(own::remove);
    }
    own.putAll(wanted);
    if (!wanted.isEmpty()) {
      metadata.getAnnotations().put(keys, String.join(",", new TreeSet<>(wanted.keySet())));
    }
  }

  /// The object's metadata with the cluster's `inheritedMetadata`. A Pod's template goes first. A
  /// claim also gets the cluster's client TLS, but not while it is adopted: it has yet to tell its
  /// own.
  public static ObjectMeta inherit(ClusterSettings settings, HasMetadata object) {
    MetadataSpec own =
        MetadataSpec.NONE.and(object instanceof Pod ? settings.podTemplate().metadata() : null);
    var labels = new TreeMap<>(settings.inheritedMetadata().allLabels());
    var annotations = new TreeMap<>(settings.inheritedMetadata().allAnnotations());
    labels.keySet().removeAll(own.allLabels().keySet());
    annotations.keySet().removeAll(own.allAnnotations().keySet());
    if (object instanceof Pod pod) {
      DoNotDisrupt.valueFor(settings, pod)
          .ifPresent(value -> annotations.put(DoNotDisrupt.KEY, value));
    }
    ObjectMeta metadata = inherit(object.getMetadata(), new MetadataSpec(labels, annotations));
    if (object instanceof PersistentVolumeClaim && areOf(settings, metadata.getLabels())) {
      metadata.getAnnotations().put(CLIENT_TLS, KeptAccess.annotation(settings));
    }
    return metadata;
  }

  /// Whether the object has exactly the metadata that it should inherit.
  public static boolean hasInherited(ClusterSettings settings, HasMetadata object) {
    return inherit(settings, object).equals(object.getMetadata());
  }

  /// Whether these labels identify this cluster, and not a previous cluster with the same name.
  public static boolean areOf(ClusterSettings settings, @Nullable Map<String, String> labels) {
    return labels != null && settings.uid().equals(labels.get(CLUSTER_UID));
  }

  /// Whether the object has both the cluster's name label and its UID label.
  public static boolean hasClusterLabels(ClusterSettings settings, HasMetadata object) {
    return areOf(settings, object.getMetadata().getLabels()) && isFor(settings.naming(), object);
  }

  /// Whether the object is labelled with this cluster's name. A claim must also have a member's
  /// name, because a user's clone of a claim has the same labels.
  public static boolean isFor(Naming naming, HasMetadata object) {
    return naming.cluster().equals(object.getMetadata().getLabels().get(CLUSTER))
        && (!(object instanceof PersistentVolumeClaim)
            || naming.serial(object.getMetadata().getName()).isPresent());
  }

  /// The UID of the object's current or former cluster, or empty if the label is missing.
  public static String clusterOf(HasMetadata object) {
    return object.getMetadata().getLabels().getOrDefault(CLUSTER_UID, "");
  }

  /// The labels of all of a cluster's objects. They are sorted, so that the output is
  /// deterministic.
  static SortedMap<String, String> ofCluster(ClusterSettings settings) {
    var labels = new TreeMap<String, String>();
    labels.put("app.kubernetes.io/name", "kvorum");
    labels.put(INSTANCE, settings.naming().cluster());
    labels.put("app.kubernetes.io/managed-by", "kvorum-operator");
    labels.put(CLUSTER, settings.naming().cluster());
    labels.put(CLUSTER_UID, settings.uid());
    return labels;
  }
}
