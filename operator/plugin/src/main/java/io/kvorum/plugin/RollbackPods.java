package io.kvorum.plugin;

import static io.kvorum.plugin.PluginClient.name;

import io.fabric8.kubernetes.api.model.AffinityBuilder;
import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.ContainerBuilder;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodBuilder;
import io.fabric8.kubernetes.api.model.PodSecurityContext;
import io.fabric8.kubernetes.api.model.PodSpec;
import io.fabric8.kubernetes.api.model.SecurityContext;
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
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Builds the Pods that restore a snapshot of a StoreCluster beside the old data on etcd's claims,
/// and those that put it in the place of the old data.
///
/// @param image has `ctl`
record RollbackPods(
    Naming naming, String image, String claim, List<Member> members, String etcdutl) {
  static final String LABEL = "kvorum.io/rollback";

  /// The containers whose logs have the size of the data, and the revision of the users.
  static final String SIZE = "size";

  static final String USERS = "users";

  private static final String SNAPSHOT = "/tmp/snapshot.db";

  /// A member of etcd, and how it mounts its old data.
  record Member(Pod pod, Container etcd, VolumeMount mount, Path data, String peerUrl) {
    String subPath() {
      return Objects.requireNonNullElse(mount.getSubPath(), "");
    }

    /// Its data directory as it is below `directory` of the claim, if the whole claim is mounted.
    String dataIn(String directory) {
      return root().resolve(directory).resolve(root().relativize(data)).toString();
    }

    private Path root() {
      return SourceSettings.absolute(mount.getMountPath());
    }
  }

  /// The directory of each claim that gets the old data.
  static String aside(String directory) {
    return "before-" + directory;
  }

  /// They write nothing to the claims, and raise no fence.
  ///
  /// @param leader the member that they all ask
  List<Pod> rehearsal(String leader, String token) {
    return members.stream()
        .map(each ->
            copy(
                each,
                leader,
                "rehearse",
                List.of(
                    onClaim(each, "block", "block-data", each.dataIn(each.subPath()), "--dry-run")),
                restore(each, each.mount(), "/tmp/rehearsal", token)))
        .toList();
  }

  /// The Pods are named after the directory, so no run takes another's for its own.
  ///
  /// @param leader the member that they all ask. Once it has answered the fence, it has every
  ///   acknowledged write.
  List<Pod> restore(String leader, String directory) {
    return members.stream()
        .map(each -> {
          var first = new ArrayList<Container>();
          first.add(ask(each, leader, "fence", "migrate", "fence"));
          first.add(onClaim(each, "block", "block-data", each.dataIn(each.subPath())));
          if (RollbackNote.isMountedDirectory(each.subPath())) {
            first.add(onClaim(each, "block-top", "block-data", each.dataIn("")));
          }
          return copy(
              each,
              leader,
              directory,
              first,
              restore(each, wholeClaim(each), each.dataIn(directory), directory));
        })
        .toList();
  }

  /// A sync may drop the `subPath` that a rollback of version 0.1.0 has left, or it may keep it. So
  /// the data directory at the top of such a claim becomes a link to the one in use.
  List<Pod> replace(String directory) {
    return members.stream()
        .map(each -> {
          var steps = new ArrayList<Container>();
          if (!each.subPath().equals(directory)) {
            steps.add(replace(each, "replace", each.subPath(), directory, directory));
          }
          if (RollbackNote.isMountedDirectory(each.subPath())) {
            Container link = replace(each, "link", "", each.subPath(), directory);
            steps.add(link.edit().addToCommand("--link").build());
          }
          return pod(
              each,
              directory + "-replace",
              steps.subList(0, steps.size() - 1),
              List.of(steps.getLast()));
        })
        .toList();
  }

  private Container replace(Member member, String name, String old, String by, String directory) {
    return onClaim(
        member,
        name,
        "replace-data",
        member.dataIn(old),
        member.dataIn(by),
        member.dataIn(Path.of(aside(directory), old).toString()));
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

  private Pod copy(
      Member member, String leader, String suffix, List<Container> fence, Container restore) {
    var first = new ArrayList<Container>();
    // With a wrong directory or node, etcd would start empty and without authentication.
    first.add(
        etcdutl(member, "old-data", member.mount(), "status", member.data() + "/member/snap/db"));
    first.addAll(fence);
    first.add(ask(member, leader, "snapshot", "snapshot", "save", SNAPSHOT));
    return pod(
        member,
        suffix,
        first,
        List.of(
            etcdutl(member, SIZE, member.mount(), "status", SNAPSHOT, "--write-out=json"),
            ask(member, leader, USERS, "auth", "status"),
            restore));
  }

  private Pod pod(Member member, String suffix, List<Container> first, List<Container> last) {
    PodSpec etcd = member.pod().getSpec();
    return new PodBuilder()
        .withNewMetadata()
        .withName(name(member.pod()) + "-" + suffix)
        .withNamespace(naming.namespace())
        .addToLabels(LABEL, naming.cluster())
        .addToLabels(Labels.JOB_OF, naming.cluster())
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
                .withSecretName(Plane.PEER.bundle(naming))
                .endSecret()
                .build(),
            new VolumeBuilder().withName("rollback-work").withNewEmptyDir().endEmptyDir().build())
        .withInitContainers(first)
        .withContainers(last)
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
  private Container ask(Member member, String leader, String name, String... words) {
    return container(member, name, mount("rollback-tls", "/tls"))
        .withImage(image)
        .withCommand("ctl")
        .addToCommand(words)
        .addToCommand(
            "--dial-timeout=1m",
            "--command-timeout=24h",
            "--endpoints=" + naming.adminUrl(leader),
            "--cacert=/tls/ca.crt",
            "--cert=/tls/tls.crt",
            "--key=/tls/tls.key")
        .build();
  }

  /// Only etcd's user and root may change its directory. If no Pod field names that user, it is the
  /// one of etcd's image, which ours does not have.
  private Container onClaim(Member member, String name, String... words) {
    ContainerBuilder ctl =
        container(member, name, wholeClaim(member))
            .withImage(image)
            .withCommand("ctl", "migrate")
            .addToCommand(words);
    return mayRunAsRoot(member)
        ? ctl.editOrNewSecurityContext().withRunAsUser(0L).endSecurityContext().build()
        : ctl.build();
  }

  private static boolean mayRunAsRoot(Member member) {
    SecurityContext own = member.etcd().getSecurityContext();
    PodSecurityContext pod = member.pod().getSpec().getSecurityContext();
    return (own == null
            || (own.getRunAsUser() == null && !Boolean.TRUE.equals(own.getRunAsNonRoot())))
        && (pod == null
            || (pod.getRunAsUser() == null && !Boolean.TRUE.equals(pod.getRunAsNonRoot())));
  }

  private VolumeMount wholeClaim(Member member) {
    return mount(claim, member.root().toString());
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
}
