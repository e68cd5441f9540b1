package io.kvorum.operator.jobs;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.api.model.PodSpec;
import io.fabric8.kubernetes.api.model.ResourceRequirements;
import io.fabric8.kubernetes.api.model.Volume;
import io.fabric8.kubernetes.api.model.VolumeBuilder;
import io.fabric8.kubernetes.api.model.VolumeMount;
import io.kvorum.crds.JobSpec;
import io.kvorum.crds.MetadataSpec;
import io.kvorum.crds.PodTemplateSpec;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.operator.objects.Labels;
import io.kvorum.operator.objects.PodPatch;
import io.kvorum.operator.objects.PodPolicy;
import io.kvorum.operator.objects.PodScheduling;
import io.kvorum.operator.objects.PodTemplate;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Builds the Pod of a Job from the members' settings, so that it runs wherever a member runs.
///
/// It lacks the label [Labels#CLUSTER], so no Service, budget or monitor takes it for a member.
final class JobPod {
  static final String WORK_VOLUME = "work";

  private final ClusterSettings settings;

  /// What customizes the Job, by the name of its field. A later one goes on top.
  private final Map<String, JobSpec> layers = new LinkedHashMap<>();

  private final Map<String, String> ownLabels = new TreeMap<>();

  JobPod(ClusterSettings settings, @Nullable JobSpec own) {
    this.settings = settings;
    if (settings.spec().job() != null) {
      layers.put("the StoreCluster's spec.job", settings.spec().job());
    }
    if (own != null) {
      layers.put("job", own);
    }
  }

  void label(String name, String value) {
    ownLabels.put(name, value);
  }

  /// The topmost value of a setting.
  <T> Optional<T> setting(Function<JobSpec, @Nullable T> field) {
    return List.copyOf(layers.values()).reversed().stream()
        .flatMap(job -> Stream.ofNullable(field.apply(job)))
        .findFirst();
  }

  /// Whether the user has chosen the work volume, by its field or in a template.
  boolean setsWorkVolume() {
    return setting(JobSpec::workVolume).isPresent()
        || Stream.concat(Stream.of(ofMembers()), layers.values().stream().map(JobPod::template))
            .flatMap(template -> Stream.ofNullable(template.spec()))
            .flatMap(spec -> spec.path("volumes").valueStream())
            .anyMatch(volume -> volume.path("name").asText().equals(WORK_VOLUME));
  }

  /// The user's labels and annotations, and the label by which a NetworkPolicy admits the Pod. It
  /// lacks those that would keep it off the members' nodes.
  ObjectMeta metadata() {
    MetadataSpec all = settings.inheritedMetadata().and(ofMembers().metadata());
    for (JobSpec job : layers.values()) {
      all = all.and(template(job).metadata());
    }
    ObjectMeta metadata =
        new ObjectMetaBuilder()
            .withAnnotations(all.allAnnotations())
            .withLabels(all.allLabels())
            .addToLabels(ownLabels)
            .addToLabels("app.kubernetes.io/name", "kvorum")
            .addToLabels("app.kubernetes.io/component", "job")
            .addToLabels("app.kubernetes.io/managed-by", "kvorum-operator")
            .build();
    PodScheduling.removeRepelled(metadata.getLabels(), settings.podSpec());
    metadata.getLabels().put(Labels.JOB_OF, settings.naming().cluster());
    return metadata;
  }

  /// The Pod that runs `ctl` with the arguments, variables and mounts of `command`.
  PodPatch spec(Container command, List<Volume> volumes) {
    PodSpec pod = PodPatch.of(unpatched(command, volumes), PodTemplate.FIELD, ofMembers()).spec();
    dropWhatOnlyMembersNeed(pod);
    for (var layer : layers.entrySet()) {
      ResourceRequirements resources = layer.getValue().resources();
      if (resources != null) {
        pod.getContainers().getFirst().setResources(resources);
      }
      PodPatch patched =
          PodPatch.of(pod, layer.getKey() + ".podTemplate", template(layer.getValue()));
      if (patched.fault() != null) {
        return patched;
      }
      pod = patched.spec();
    }
    return new PodPatch(pod, null);
  }

  /// The members' template without what would break a Job: sidecars, which never end, and the
  /// store's own variables, which `ctl` takes for conflicting flags.
  private PodTemplateSpec ofMembers() {
    PodTemplateSpec template = settings.podTemplate();
    if (template.spec() == null) {
      return template;
    }
    ObjectNode spec = template.spec().deepCopy();
    spec.remove("restartPolicy");
    if (spec.get("containers") instanceof ArrayNode containers) {
      containers.removeIf(each -> !each.path("name").asText().equals(PodTemplate.CONTAINER));
    }
    if (spec.at("/containers/0") instanceof ObjectNode store) {
      store.retain("name", "env", "envFrom", "volumeMounts", "securityContext", "resources");
      if (store.get("env") instanceof ArrayNode variables) {
        variables.removeIf(each -> each.path("name").asText().startsWith("ETCD"));
      }
    }
    return new PodTemplateSpec(template.metadata(), spec);
  }

  private PodSpec unpatched(Container command, List<Volume> volumes) {
    PodSpec member = PodTemplate.unpatched(settings);
    Container store = member.getContainers().getFirst();
    return member
        .edit()
        .withHostname(null)
        .withSubdomain(null)
        .withRestartPolicy("Never")
        .withVolumes(volumes)
        .withContainers(
            command
                .edit()
                .withName(store.getName())
                .withImage(setting(JobSpec::image).orElseGet(() -> JobImage.of(settings)))
                .withImagePullPolicy(store.getImagePullPolicy())
                .withCommand("ctl")
                .withResources(store.getResources())
                .withSecurityContext(store.getSecurityContext())
                .build())
        .build();
  }

  /// The members' anti-affinity would keep the Job off the very nodes that have their volumes. Init
  /// containers stay, because they may prepare the volume; one that mounts a volume of members only
  /// gets an empty one.
  private static void dropWhatOnlyMembersNeed(PodSpec pod) {
    Container main = pod.getContainers().getFirst();
    PodScheduling.keepOnlyNodeRules(pod);
    Stream.concat(pod.getInitContainers().stream(), Stream.of(main))
        .flatMap(container -> container.getVolumeMounts().stream())
        .map(VolumeMount::getName)
        .forEach(name -> {
          if (pod.getVolumes().stream()
              .noneMatch(volume -> Objects.equals(volume.getName(), name))) {
            pod.getVolumes()
                .add(new VolumeBuilder().withName(name).withNewEmptyDir().endEmptyDir().build());
          }
        });
  }

  /// The fields with which the user overrides more than the Pod's scheduling.
  Stream<String> overrides() {
    return Stream.concat(
        PodPolicy.overrides("the StoreCluster's " + PodTemplate.FIELD, settings.podTemplate()),
        layers.entrySet().stream()
            .flatMap(layer ->
                PodPolicy.overrides(
                    layer.getKey() + ".podTemplate", layer.getValue().podTemplate())));
  }

  private static PodTemplateSpec template(JobSpec job) {
    return Objects.requireNonNullElse(job.podTemplate(), PodTemplateSpec.NONE);
  }
}
