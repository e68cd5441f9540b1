package io.kvorum.plugin;

import static io.kvorum.plugin.PluginClient.name;

import io.fabric8.kubernetes.api.model.AffinityBuilder;
import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.ContainerBuilder;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodBuilder;
import io.fabric8.kubernetes.api.model.PodSpec;
import io.fabric8.kubernetes.api.model.VolumeBuilder;
import io.fabric8.kubernetes.api.model.VolumeMount;
import io.fabric8.kubernetes.api.model.VolumeMountBuilder;
import io.kvorum.operator.model.Naming;
import io.kvorum.operator.model.Plane;
import io.kvorum.operator.objects.Labels;
import io.kvorum.operator.standby.SourceSettings;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Builds the Pods that restore a snapshot of a StoreCluster beside the old data on etcd's claims.
///
/// @param leader the Pod that they all ask. The member that has answered the fence has every
///   acknowledged write.
record RollbackPods(
    String cluster, Pod leader, String claim, List<Member> members, String etcdutl) {
  static final String LABEL = "kvorum.io/rollback";

  /// The containers whose logs have the size of the data, and the revision of the users.
  static final String SIZE = "size";

  static final String USERS = "users";

  private static final String SNAPSHOT = "/tmp/snapshot.db";

  /// A member of etcd, and how it mounts its old data.
  record Member(Pod pod, Container etcd, VolumeMount mount, Path data, String peerUrl) {}

  /// They write nothing to the claims, and raise no fence.
  List<Pod> rehearsal(String token) {
    return members.stream()
        .map(each ->
            pod(each, "rehearse", List.of(), restore(each, each.mount(), "/tmp/rehearsal", token)))
        .toList();
  }

  /// etcd's user creates the directory. As a `subPath` it would belong to root, and some volumes
  /// ignore `fsGroup`. The Pods are named after it, so no run takes another's for its own.
  List<Pod> restore(String directory) {
    return members.stream()
        .map(each -> {
          Path root = SourceSettings.absolute(each.mount().getMountPath());
          Path data = root.resolve(directory).resolve(root.relativize(each.data()));
          return pod(
              each,
              directory,
              List.of(ctl(each, "fence", "migrate", "fence")),
              restore(each, mount(claim, root.toString()), data.toString(), directory));
        })
        .toList();
  }

  private Container restore(Member member, VolumeMount mount, String data, String token) {
    String peers =
        members.stream()
            .flatMap(each ->
                Stream.of(each.peerUrl().split(",", -1)).map(url -> name(each.pod()) + "=" + url))
            .collect(Collectors.joining(","));
    return etcdutl(
        member,
        "restore",
        mount,
        "restore",
        SNAPSHOT,
        "--data-dir=" + data,
        "--name=" + name(member.pod()),
        "--initial-cluster=" + peers,
        "--initial-cluster-token=" + token,
        "--initial-advertise-peer-urls=" + member.peerUrl());
  }

  private Pod pod(Member member, String suffix, List<Container> fence, Container restore) {
    PodSpec etcd = member.pod().getSpec();
    var first = new ArrayList<Container>();
    // With a wrong directory or node, etcd would start empty and without authentication.
    first.add(
        etcdutl(member, "old-data", member.mount(), "status", member.data() + "/member/snap/db"));
    first.addAll(fence);
    first.add(ctl(member, "snapshot", "snapshot", "save", SNAPSHOT));
    return new PodBuilder()
        .withNewMetadata()
        .withName(name(member.pod()) + "-" + suffix)
        .withNamespace(naming().namespace())
        .addToLabels(LABEL, cluster)
        .addToLabels(Labels.JOB_OF, cluster)
        .endMetadata()
        .withNewSpec()
        .withRestartPolicy("Never")
        .withEnableServiceLinks(false)
        .withSecurityContext(etcd.getSecurityContext())
        .withImagePullSecrets(etcd.getImagePullSecrets())
        // On another node than etcd's, a claim of a hostPath volume is another directory.
        .withTolerations(etcd.getTolerations())
        .withNodeName(etcd.getNodeName())
        .withNodeSelector(etcd.getNodeSelector())
        .withAffinity(
            etcd.getAffinity() == null
                ? null
                : new AffinityBuilder()
                    .withNodeAffinity(etcd.getAffinity().getNodeAffinity())
                    .build())
        .withVolumes(
            new VolumeBuilder()
                .withName(claim)
                .withNewPersistentVolumeClaim(claim + "-" + name(member.pod()), false)
                .build(),
            new VolumeBuilder()
                .withName("rollback-tls")
                .withNewSecret()
                .withSecretName(Plane.PEER.bundle(naming()))
                .endSecret()
                .build(),
            new VolumeBuilder().withName("rollback-work").withNewEmptyDir().endEmptyDir().build())
        .withInitContainers(first)
        .withContainers(
            etcdutl(member, SIZE, member.mount(), "status", SNAPSHOT, "--write-out=json"),
            ctl(member, USERS, "auth", "status"),
            restore)
        .endSpec()
        .build();
  }

  private Container etcdutl(Member member, String name, VolumeMount mount, String... words) {
    return container(member, name, mount)
        .withImage(member.etcd().getImage())
        .withCommand(etcdutl, "snapshot")
        .addToCommand(words)
        .build();
  }

  /// The admin port takes a peer's certificate, whatever TLS and passwords the clients have.
  private Container ctl(Member member, String name, String... words) {
    return container(member, name, mount("rollback-tls", "/tls"))
        .withImage(leader.getSpec().getContainers().getFirst().getImage())
        .withCommand("ctl")
        .addToCommand(words)
        .addToCommand(
            "--dial-timeout=1m",
            "--command-timeout=24h",
            "--endpoints=" + naming().adminUrl(name(leader)),
            "--cacert=/tls/ca.crt",
            "--cert=/tls/tls.crt",
            "--key=/tls/tls.key")
        .build();
  }

  private static ContainerBuilder container(Member member, String name, VolumeMount mount) {
    return new ContainerBuilder()
        .withName(name)
        .withSecurityContext(member.etcd().getSecurityContext())
        .withVolumeMounts(mount, mount("rollback-work", "/tmp"));
  }

  private static VolumeMount mount(String volume, String path) {
    return new VolumeMountBuilder().withName(volume).withMountPath(path).build();
  }

  private Naming naming() {
    return new Naming(cluster, leader.getMetadata().getNamespace());
  }
}
