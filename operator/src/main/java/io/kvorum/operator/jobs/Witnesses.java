package io.kvorum.operator.jobs;

import io.fabric8.kubernetes.api.model.ContainerStatus;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.kvorum.crds.ConditionType;
import io.kvorum.crds.MemberStatus;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreState;
import io.kvorum.operator.kubernetes.ConditionList;
import io.kvorum.operator.kubernetes.StoreStates;
import io.kvorum.operator.objects.Labels;
import io.kvorum.operator.objects.PodTemplate;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Names what ends when a cluster gets old volumes: the process of each healthy member, and the
/// span in which this operator has seen it available. A backup whose history is compacted needs one
/// that has lasted since the backup before it.
public final class Witnesses {

  /// An outage between two runs of the operator leaves no trace in the status.
  private static final UUID THIS_RUN = UUID.randomUUID();

  /// The part of a schedule's record that holds its last result of [#of].
  private record Noted(@Nullable List<String> witnesses) {}

  private Witnesses() {}

  /// Gives a Job the witnesses and their time, because it may run much later.
  public static void addTo(CtlJob job, KubernetesClient client, String namespace, String name) {
    long nowMillis = System.currentTimeMillis();
    List<String> witnesses = of(client, namespace, name);
    job.flag("witnesses", String.join(",", witnesses));
    job.flag("witnessed-at", witnesses.isEmpty() ? null : nowMillis);
  }

  /// The present witnesses, after the oldest one that they continue without a gap. A drain of each
  /// node in turn ends every witness, but never all at once.
  public static List<String> of(KubernetesClient client, String namespace, String name) {
    List<String> present = present(client, namespace, name);
    Stream<String> oldest =
        client
            .resources(StoreState.class)
            .inNamespace(namespace)
            .withLabel(Labels.SCHEDULE)
            .list()
            .getItems()
            .stream()
            .flatMap(state ->
                StoreStates.read(state, state.getSpec().ownerUID(), Noted.class)
                    .map(Noted::witnesses)
                    .stream())
            .filter(noted -> !Collections.disjoint(noted, present))
            .map(List::getFirst);
    return Stream.concat(oldest, present.stream()).distinct().toList();
  }

  /// Whether the cluster runs again, without any of the witnesses that a Job names.
  public static boolean haveEnded(
      KubernetesClient client, String namespace, String name, String jobName) {
    List<String> named =
        Stream.ofNullable(client.batch().v1().jobs().inNamespace(namespace).withName(jobName).get())
            .filter(job -> !job.isMarkedForDeletion())
            .flatMap(job -> job.getSpec().getTemplate().getSpec().getContainers().stream())
            .flatMap(container -> container.getArgs().stream())
            .filter(flag -> flag.matches("--witnesses=.+"))
            .flatMap(flag -> Stream.of(flag.split("[=,]", -1)).skip(1))
            .toList();
    List<String> now = of(client, namespace, name);
    return !named.isEmpty() && !now.isEmpty() && Collections.disjoint(named, now);
  }

  private static List<String> present(KubernetesClient client, String namespace, String name) {
    StoreCluster cluster =
        client.resources(StoreCluster.class).inNamespace(namespace).withName(name).get();
    if (cluster == null || cluster.getStatus() == null) {
      return List.of();
    }
    Stream<String> span =
        ConditionList.find(cluster.getStatus().conditions(), ConditionType.AVAILABLE).stream()
            .filter(available -> "True".equals(available.getStatus()))
            .map(available -> THIS_RUN + "/" + name + "@" + available.getLastTransitionTime());
    Stream<String> processes =
        Objects.requireNonNullElse(cluster.getStatus().members(), List.<MemberStatus>of()).stream()
            .filter(MemberStatus::healthy)
            .map(member -> client.pods().inNamespace(namespace).withName(member.name()).get())
            .filter(pod -> pod != null && pod.getStatus() != null)
            .flatMap(Witnesses::process);
    return Stream.concat(span, processes).toList();
  }

  /// The containers on a lost node keep their last status. Only the Pod's condition changes.
  private static Stream<String> process(Pod pod) {
    boolean isUnready =
        pod.getStatus().getConditions().stream()
            .anyMatch(each -> "Ready".equals(each.getType()) && !"True".equals(each.getStatus()));
    return pod.getStatus().getContainerStatuses().stream()
        .filter(container -> !isUnready && PodTemplate.CONTAINER.equals(container.getName()))
        .map(ContainerStatus::getState)
        .filter(state -> state != null && state.getRunning() != null)
        .map(state -> pod.getMetadata().getUid() + "@" + state.getRunning().getStartedAt());
  }
}
