package io.kvorum.operator.cluster;

import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodSpec;
import io.fabric8.kubernetes.api.model.Quantity;
import io.fabric8.kubernetes.api.model.ResourceRequirements;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.ServiceSpec;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.operator.jobs.CtlJob;
import io.kvorum.operator.model.PodState;
import io.kvorum.operator.objects.ClusterSettings;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// What admission, the scheduler, the kubelet and the programs make of real objects.
final class FakeInfrastructure {
  /// Names, IDs, revisions and times that do not exist.
  private static final Pattern MISSING = Pattern.compile("missing|\\b9999(\\b|9{60})");

  private static final long NODE_CPUS = 64;
  private static final long LEAST_MEMORY_BYTES = 64 << 20;
  private static final long LEAST_VOLUME_BYTES = 64 << 20;
  private static final long JOB_SECONDS = 10;

  private FakeInfrastructure() {}

  /// Whether the API server takes the object. It has one IP family, and a policy for metadata.
  static boolean admits(HasMetadata object) {
    ObjectMeta metadata = object.getMetadata();
    return !metadata.getLabels().containsKey("forbidden")
        && !metadata.getAnnotations().containsKey("forbidden")
        && !"taken".equals(metadata.getName())
        && (!(object instanceof Pod pod) || admits(pod.getSpec()))
        && (!(object instanceof Service service) || admits(service.getSpec()));
  }

  private static boolean admits(PodSpec pod) {
    ResourceRequirements resources = pod.getContainers().getFirst().getResources();
    return !isMissing(pod.getServiceAccountName())
        && !isMissing(resources.getClaims())
        && amount(resources.getRequests(), "memory", 0)
            <= amount(resources.getLimits(), "memory", Long.MAX_VALUE);
  }

  private static boolean admits(ServiceSpec service) {
    return !service.getIpFamilies().contains("IPv6")
        && !"RequireDualStack".equals(service.getIpFamilyPolicy())
        && service.getLoadBalancerSourceRanges().stream().noneMatch(range -> range.endsWith("/99"));
  }

  /// What keeps the Pod from running.
  static PodState.Problem problem(PodSpec pod) {
    Container main = pod.getContainers().getFirst();
    if (isMissing(pod.getNodeSelector())
        || amount(main.getResources().getRequests(), "cpu", 0) > NODE_CPUS) {
      return PodState.Problem.UNSCHEDULABLE;
    }
    if (isMissing(pod.getVolumes())) {
      return PodState.Problem.STUCK;
    }
    if (isMissing(main.getImage())
        || isMissing(pod.getImagePullSecrets())
        || main.getImagePullPolicy().equals("Never")) {
      return PodState.Problem.IMAGE;
    }
    if (isMissing(List.of(main.getEnv(), main.getEnvFrom(), main.getCommand()))) {
      return PodState.Problem.CONFIGURATION;
    }
    return amount(main.getResources().getLimits(), "memory", Long.MAX_VALUE) < LEAST_MEMORY_BYTES
        ? PodState.Problem.OUT_OF_MEMORY
        : PodState.Problem.NONE;
  }

  /// The code with which a member exits at once; 0 if it runs.
  static int exitCode(Pod pod, long volumeBytes) {
    if (problem(pod.getSpec()) == PodState.Problem.OUT_OF_MEMORY) {
      return 137;
    }
    if (maxRequestBytes(pod) > Integer.MAX_VALUE) {
      return 2;
    }
    return volumeBytes < LEAST_VOLUME_BYTES ? 73 : 0;
  }

  static long maxRequestBytes(Pod pod) {
    String flag = "--max-request-bytes=";
    return pod.getSpec().getContainers().getFirst().getArgs().stream()
        .filter(each -> each.startsWith(flag))
        .mapToLong(each -> Long.parseLong(each.substring(flag.length())))
        .sum();
  }

  static boolean starts(CtlJob job) {
    Pod pod = job.pod();
    return job.rejection().isEmpty()
        && admits(pod)
        && problem(pod.getSpec()) == PodState.Problem.NONE;
  }

  static boolean succeeds(CtlJob job) {
    PodSpec pod = job.pod().getSpec();
    return starts(job)
        && job.deadline().toSeconds() >= JOB_SECONDS
        && !isMissing(pod.getContainers().getFirst().getArgs())
        && pod.getVolumes().stream()
            .filter(volume -> volume.getEphemeral() != null)
            .map(volume -> volume.getEphemeral().getVolumeClaimTemplate().getSpec().getResources())
            .allMatch(size -> amount(size.getRequests(), "storage", 0) >= LEAST_VOLUME_BYTES);
  }

  /// Whether this part of an object refers to something that does not exist.
  static boolean isMissing(@Nullable Object part) {
    return part != null
        && MISSING.matcher(Serialization.asJson(part).replace("--if-missing", "")).find();
  }

  private static long amount(Map<String, Quantity> amounts, String name, long otherwise) {
    Quantity amount = amounts.get(name);
    return amount == null ? otherwise : ClusterSettings.bytes(amount);
  }
}
