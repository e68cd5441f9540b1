package io.kvorum.operator.pods;

import io.fabric8.kubernetes.api.model.AffinityBuilder;
import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.NodeAffinity;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.api.model.PodSpec;
import io.fabric8.kubernetes.api.model.PodSpecBuilder;
import io.fabric8.kubernetes.api.model.Quantity;
import io.fabric8.kubernetes.api.model.ResourceRequirements;
import io.fabric8.kubernetes.api.model.ResourceRequirementsBuilder;
import io.kvorum.crds.BackupJobSpec;
import io.kvorum.operator.client.OperatorVersion;
import java.util.ArrayList;
import java.util.Objects;
import java.util.TreeMap;

/// What the Pod of a Job shares with the members: image, user, nodes and the operator's limits.
///
/// It lacks the label [Labels#CLUSTER], so no Service, budget or monitor takes it for a member.
public final class JobPod {

  public static final String CONTAINER = "ctl";

  private final ClusterSettings settings;
  private final BackupJobSpec job;

  public JobPod(ClusterSettings settings, BackupJobSpec job) {
    this.settings = settings;
    this.job = job;
  }

  /// The user's labels and annotations, and the label by which a NetworkPolicy admits the Pod.
  public ObjectMeta metadata() {
    return new ObjectMetaBuilder()
        .withAnnotations(new TreeMap<>(PodTemplate.unreserved(job.annotations())))
        .withLabels(new TreeMap<>(PodTemplate.unreserved(job.labels())))
        .addToLabels("app.kubernetes.io/name", "kvorum")
        .addToLabels("app.kubernetes.io/component", "job")
        .addToLabels("app.kubernetes.io/managed-by", "kvorum-operator")
        .addToLabels(Labels.JOB_OF, settings.naming().cluster())
        .build();
  }

  /// A Pod with one container, and without arguments or volumes.
  public PodSpec spec() {
    PodSpec own = PodTemplate.unpatched(settings);
    Container store = own.getContainers().getFirst();
    // A Job may bind a member's volume and write its files, so it needs the same nodes and user.
    PodSpec member =
        Objects.requireNonNullElse(PodPatch.of(own, settings.podTemplate().spec()).spec(), own);
    // The members' anti-affinity would keep the Job off the very nodes that have their volumes.
    NodeAffinity nodes =
        member.getAffinity() == null ? null : member.getAffinity().getNodeAffinity();
    return new PodSpecBuilder()
        .withRestartPolicy("Never")
        .withServiceAccountName(job.serviceAccountName())
        .withAutomountServiceAccountToken(false)
        .withEnableServiceLinks(false)
        .withSecurityContext(member.getSecurityContext())
        .withImagePullSecrets(member.getImagePullSecrets())
        .withNodeSelector(member.getNodeSelector())
        .withTolerations(member.getTolerations())
        .withAffinity(nodes == null ? null : new AffinityBuilder().withNodeAffinity(nodes).build())
        .addNewContainer()
        .withName(CONTAINER)
        .withImage(Objects.requireNonNullElseGet(job.image(), this::image))
        .withImagePullPolicy(store.getImagePullPolicy())
        .withCommand("ctl")
        .withResources(Objects.requireNonNullElseGet(job.resources(), JobPod::resources))
        .withSecurityContext(store.getSecurityContext())
        .endContainer()
        .build();
  }

  private String image() {
    if (!settings.upstreamEtcd()) {
      return settings.image();
    }
    String repository = settings.policy().storeRepository();
    return (repository.endsWith("/etcd") ? PodPolicy.DEFAULT_REPOSITORY : repository)
        + ":"
        + OperatorVersion.get();
  }

  private static ResourceRequirements resources() {
    return new ResourceRequirementsBuilder()
        .addToRequests("cpu", new Quantity("100m"))
        .addToRequests("memory", new Quantity("256Mi"))
        .build();
  }

  /// The reason why the operator's limits forbid the Pod; empty if they allow it.
  ///
  /// @param mountsClaim whether the user chose a volume claim for the Pod
  public String refusal(boolean mountsClaim) {
    var fields = new ArrayList<String>();
    if (job.serviceAccountName() != null) {
      fields.add("job.serviceAccountName");
    }
    if (mountsClaim) {
      fields.add("destination.volume");
    }
    if (settings.podTemplate().securityContext() != null) {
      fields.add("the StoreCluster's spec.podTemplate.securityContext");
    }
    if (settings.podTemplate().spec() != null) {
      fields.add("the StoreCluster's spec.podTemplate.spec");
    }
    String refusal = settings.policy().refusalOfFields(fields);
    return refusal.isEmpty() ? settings.policy().refusalOfImages(spec()) : refusal;
  }
}
