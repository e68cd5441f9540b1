package io.kvorum.operator.standby;

import io.fabric8.kubernetes.api.model.ContainerState;
import io.fabric8.kubernetes.api.model.ContainerStatus;
import io.fabric8.kubernetes.api.model.Pod;
import io.kvorum.crds.BootstrapSpec;
import io.kvorum.crds.StoreClusterSpec;
import io.kvorum.node.net.users.ManagedUsers;
import io.kvorum.operator.jobs.CtlJob;
import io.kvorum.operator.members.PodMapper;
import io.kvorum.operator.model.ObservedStandby.Agent;
import io.kvorum.operator.model.PodState;
import io.kvorum.operator.objects.ClusterObjects;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.operator.objects.ContentHash;
import io.kvorum.operator.objects.Labels;
import io.kvorum.operator.objects.PodTemplate;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/// Builds and reads the Pods of agents. They are bare Pods with generated names, so one that cannot
/// be deleted blocks no other.
final class AgentPods {
  /// The annotation with the members that an agent has the addresses of.
  private static final String MEMBERS = "kvorum.io/members";

  /// An agent that is stopped first rolls its fence back.
  private static final long GRACE_SECONDS = 30;

  private AgentPods() {}

  static CtlJob command(ClusterSettings settings, List<String> members) {
    BootstrapSpec.Import source = Objects.requireNonNull(settings.importFrom());
    var job =
        new CtlJob(
            settings,
            source.job(),
            List.of("migrate", "follow", String.join(",", source.endpoints())));
    job.reach(source);
    job.connectToAdminPorts(members, ManagedUsers.RESERVED + "import", PodTemplate.IMPORT_PASSWORD);
    // An agent claims no volume unasked: it may have to lift a fence, so it must always start.
    job.flag("work-dir", CtlJob.WORK_DIR);
    return job;
  }

  static Pod pod(ClusterSettings settings, List<String> members, String authorities) {
    String cluster = settings.naming().cluster();
    return command(settings, members)
        .pod()
        .edit()
        .editMetadata()
        .withGenerateName(cluster + "-agent-")
        .withNamespace(settings.naming().namespace())
        .withOwnerReferences(ClusterObjects.owner(settings))
        .addToLabels(Labels.AGENT_OF, cluster)
        .addToAnnotations(MEMBERS, String.join(",", members))
        .addToAnnotations(Labels.SPEC, hash(settings))
        .addToAnnotations(Labels.TRUST, ContentHash.hash(authorities))
        .endMetadata()
        .editSpec()
        .withRestartPolicy("OnFailure")
        .withTerminationGracePeriodSeconds(GRACE_SECONDS)
        // Unlike an anti-affinity, this lets both run on the only node that they can have.
        .addNewTopologySpreadConstraint()
        .withTopologyKey("kubernetes.io/hostname")
        .withMaxSkew(1)
        .withWhenUnsatisfiable("DoNotSchedule")
        .withNodeTaintsPolicy("Honor")
        .withNewLabelSelector()
        .addToMatchLabels(Labels.AGENT_OF, cluster)
        .endLabelSelector()
        .endTopologySpreadConstraint()
        .editFirstContainer()
        .addToArgs("--node=$(KVORUM_NODE_NAME)")
        .addNewEnv()
        .withName("KVORUM_NODE_NAME")
        .withNewValueFrom()
        .withNewFieldRef()
        .withFieldPath("spec.nodeName")
        .endFieldRef()
        .endValueFrom()
        .endEnv()
        .endContainer()
        .endSpec()
        .build();
  }

  private static String hash(ClusterSettings settings) {
    StoreClusterSpec spec = settings.spec();
    return ContentHash.hash(
        Arrays.asList(
            settings.uid(),
            settings.bootstrapHash(),
            spec.job(),
            spec.version(),
            spec.image(),
            spec.resources(),
            spec.podTemplate()));
  }

  /// An agent loads the members' CAs only when it starts.
  static Agent agent(
      ClusterSettings settings, Pod pod, StandbyObserver.Cluster cluster, Instant now) {
    boolean isCurrent =
        hash(settings).equals(PodMapper.annotation(pod, Labels.SPEC))
            && (cluster.authorities().isEmpty()
                || ContentHash.hash(cluster.authorities())
                    .equals(PodMapper.annotation(pod, Labels.TRUST)));
    PodState.Present present = PodMapper.state(settings, pod, cluster.nodes(), now);
    Optional<Instant> started =
        containers(pod)
            .filter(each -> each.getName().equals(PodTemplate.CONTAINER))
            .findFirst()
            .map(ContainerStatus::getState)
            .map(ContainerState::getRunning)
            .map(running -> running.getStartedAt())
            .map(Instant::parse);
    return new Agent(
        pod.getMetadata().getName(),
        present.placement().node(),
        state(pod, present, started.isPresent()),
        started.orElseGet(() -> PodMapper.created(pod)),
        List.of(PodMapper.annotation(pod, MEMBERS).split(",", -1)),
        settings.importFrom() != null && !isCurrent,
        PodMapper.messageOf(pod)
            .filter(_ -> !PodMapper.awaitsVolume(pod, now))
            .or(() ->
                Optional.of(
                        "see "
                            + settings
                                .naming()
                                .kubectl("describe pod", pod.getMetadata().getName()))
                    .filter(
                        _ -> present.restarts() > 2 || present.phase() == PodState.Phase.FINISHED))
            .orElse(null));
  }

  /// Without Nodes, a lost one shows as a Pod that is not ready although all its containers are.
  private static Agent.State state(Pod pod, PodState.Present present, boolean runs) {
    if (present.phase() == PodState.Phase.FINISHED) {
      return Agent.State.FINISHED;
    }
    boolean isLost =
        switch (present.node()) {
          case NOT_READY, GONE -> true;
          case READY, UNBOUND -> false;
          case UNKNOWN ->
              runs
                  && !present.ready()
                  && pod.getSpec().getReadinessGates().isEmpty()
                  && containers(pod).allMatch(each -> Boolean.TRUE.equals(each.getReady()));
        };
    if (isLost) {
      return Agent.State.NODE_LOST;
    }
    return runs ? Agent.State.RUNNING : Agent.State.STARTING;
  }

  private static Stream<ContainerStatus> containers(Pod pod) {
    return Stream.ofNullable(pod.getStatus())
        .flatMap(status -> status.getContainerStatuses().stream());
  }
}
