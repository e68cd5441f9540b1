package io.kvorum.operator.pods;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.kvorum.operator.plan.Naming;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// The labels and annotations that identify a cluster's objects.
public final class Labels {

  public static final String CLUSTER = "kvorum.io/cluster";
  public static final String CLUSTER_UID = "kvorum.io/cluster-uid";
  public static final String MEMBER = "kvorum.io/member";
  public static final String ROLE = "kvorum.io/role";
  public static final String TEMPLATE = "kvorum.io/template-hash";
  public static final String SPEC = "kvorum.io/spec-hash";
  static final String TRUST = "kvorum.io/trust-hash";
  public static final String CLIENT_SCHEME = "kvorum.io/client-scheme";

  /// On a Pod, followed by a plane: the version of the bundle that the operator waits for.
  public static final String AWAITED_BUNDLE = "kvorum.io/awaited-bundle-";

  /// On a volume claim: how the member on it is dialled. It may still say http when the member has
  /// changed to https, never the other way round.
  public static final String PEER_SCHEME = "kvorum.io/peer-scheme";

  public static final String RESERVED_PREFIX = "kvorum.io/";

  /// Keeps a StoreCluster until the operator has seen to its volumes.
  public static final String FINALIZER = "kvorum.io/volumes";

  /// Deployment tools delete what bears their own value of it and stands in no manifest of theirs.
  public static final String INSTANCE = "app.kubernetes.io/instance";

  /// On the volumes of a cluster for which the defaults of `spec.tls` hold.
  public static final String TLS_DEFAULTS = "kvorum.io/tls-defaults";

  private Labels() {}

  static boolean hasTlsDefaults(HasMetadata volume) {
    return volume.getMetadata().getLabels().containsKey(TLS_DEFAULTS);
  }

  /// Whether an object with these labels belongs to the cluster, and not to an earlier one of its
  /// name.
  public static boolean areOf(ClusterSettings settings, @Nullable Map<String, String> labels) {
    return labels != null && settings.uid().equals(labels.get(CLUSTER_UID));
  }

  /// Whether it has both labels by which the cluster finds it.
  public static boolean areWhole(ClusterSettings settings, HasMetadata object) {
    return areOf(settings, object.getMetadata().getLabels()) && isFor(settings.naming(), object);
  }

  /// Whether an object is there for a cluster of this name. A claim is only under a member's name:
  /// somebody's clone of it has the same labels.
  public static boolean isFor(Naming naming, HasMetadata object) {
    return naming.cluster().equals(object.getMetadata().getLabels().get(CLUSTER))
        && (!(object instanceof PersistentVolumeClaim)
            || naming.serial(object.getMetadata().getName()).isPresent());
  }

  /// The UID of the cluster that an object belongs to, or belonged to; empty if it says none.
  public static String clusterOf(HasMetadata object) {
    return object.getMetadata().getLabels().getOrDefault(CLUSTER_UID, "");
  }

  /// Of everything that belongs to a cluster, in order: what is written never differs by chance.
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
