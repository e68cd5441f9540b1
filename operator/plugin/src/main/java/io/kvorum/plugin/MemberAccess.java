package io.kvorum.plugin;

import com.google.common.net.HostAndPort;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.client.LocalPortForward;
import io.fabric8.kubernetes.client.readiness.Readiness;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreClusterSpec;
import io.kvorum.crds.TlsSpec;
import io.kvorum.node.client.cluster.Client;
import io.kvorum.node.client.cluster.ClientConfig;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.client.identity.FollowedCluster;
import io.kvorum.operator.model.BuiltInUser;
import io.kvorum.operator.model.Naming;
import io.kvorum.operator.model.Plane;
import io.kvorum.operator.model.PodState;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.operator.objects.Labels;
import io.kvorum.operator.objects.PodPolicy;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// The way from this machine to a cluster's members, with the caller's permissions in Kubernetes.
final class MemberAccess {
  /// The first call includes a port-forward, a TLS handshake and a login.
  private static final Duration CALL_TIMEOUT = Duration.ofSeconds(15);

  private final PluginClient api;
  private final Map<String, LocalPortForward> forwards = new HashMap<>();
  private final Map<String, Path> files = new HashMap<>();

  MemberAccess(PluginClient api) {
    this.api = api;
  }

  /// The Secrets that open a cluster, that with the most permissions first; none if it is open.
  static List<String> secrets(StoreCluster cluster) {
    var naming = new Naming(PluginClient.name(cluster), cluster.getMetadata().getNamespace());
    var names = new ArrayList<String>();
    StoreClusterSpec spec = effectiveSpec(cluster);
    if (spec.auth() != null) {
      names.add(naming.secretOf(BuiltInUser.ROOT));
    }
    TlsSpec.Source source = spec.tls().client().source();
    if (source != TlsSpec.Source.NONE) {
      names.add(
          source == TlsSpec.Source.OPERATOR
              ? Plane.CLIENT.secret(naming, "app")
              : Plane.CLIENT.bundle(naming));
    }
    return names;
  }

  /// The spec, with what the cluster has where the spec is silent.
  private static StoreClusterSpec effectiveSpec(StoreCluster cluster) {
    return ClusterSettings.of(cluster, PodPolicy.DEFAULT).spec();
  }

  /// The first of [#secrets]; empty if the cluster is open.
  Map<String, String> credentials(StoreCluster cluster) {
    return secrets(cluster).stream().findFirst().map(name -> read(cluster, name)).orElse(Map.of());
  }

  /// A client with the cluster's [#credentials].
  Client connect(StoreCluster cluster) throws ClientFailure, IOException {
    var naming = new Naming(PluginClient.name(cluster), cluster.getMetadata().getNamespace());
    ClientConfig config =
        clientConfig(members(naming), credentials(cluster)).withCommandTimeout(CALL_TIMEOUT);
    return Client.open(
        config, config.credentials().login(), FollowedCluster.inTurn(config.endpoints()), _ -> {});
  }

  ClientConfig clientConfig(List<Pod> pods, Map<String, String> secret)
      throws ClientFailure, IOException {
    // The members' certificate is valid for localhost.
    var tls =
        new ClientConfig.Tls(
            file(secret.get("tls.crt")),
            file(secret.get("tls.key")),
            file(secret.get("ca.crt")),
            false,
            false,
            "localhost");
    var user =
        secret.containsKey("password")
            ? new ClientConfig.Credentials(
                secret.getOrDefault("username", ""), secret.get("password"))
            : new ClientConfig.Credentials("", "");
    return ClientConfig.of(
        ClientConfig.endpoints(
            pods.stream().map(pod -> hostAndPort(pod, Naming.CLIENT_PORT)).toList()),
        tls,
        user);
  }

  String hostAndPort(Pod pod, int port) {
    InetSocketAddress address = reach(pod, port);
    return HostAndPort.fromParts(address.getAddress().getHostAddress(), address.getPort())
        .toString();
  }

  /// Reads one of [#secrets]. The members' certificate is no login if clients have their own CA.
  Map<String, String> read(StoreCluster cluster, String name) {
    Map<String, String> data = read(cluster.getMetadata().getNamespace(), name);
    if (effectiveSpec(cluster).tls().client().clientCASecretRef() != null) {
      data.keySet().removeAll(List.of("tls.crt", "tls.key"));
    }
    return data;
  }

  Map<String, String> read(String namespace, String name) {
    Secret secret = api.client().secrets().inNamespace(namespace).withName(name).get();
    if (secret == null) {
      throw new PluginException(
          "Secret %s does not exist yet; see the status of its owner".formatted(name));
    }
    var data = new HashMap<>(secret.getData());
    data.replaceAll(
        (_, value) -> new String(Base64.getDecoder().decode(value), StandardCharsets.UTF_8));
    return data;
  }

  /// The name of a private file with this content, until the process ends; empty for null.
  synchronized String file(@Nullable String content) throws IOException {
    if (content == null) {
      return "";
    }
    Path file = files.get(content);
    if (file == null) {
      file = Files.writeString(Files.createTempFile("kvorum-", ".pem"), content);
      file.toFile().deleteOnExit();
      files.put(content, file);
    }
    return file.toString();
  }

  /// The Pods of the members that run, those of ready voters first.
  List<Pod> members(Naming naming) {
    List<Pod> pods =
        api
            .client()
            .pods()
            .inNamespace(naming.namespace())
            .withLabel(Labels.CLUSTER, naming.cluster())
            .withLabel(Labels.ROLE)
            .list()
            .getItems()
            .stream()
            .filter(pod -> pod.getStatus().getPodIP() != null && !pod.isMarkedForDeletion())
            .sorted(
                Comparator.comparing((Pod pod) -> !Readiness.isPodReady(pod))
                    .thenComparing(pod ->
                        !PodState.Role.VOTER
                            .text()
                            .equals(pod.getMetadata().getLabels().get(Labels.ROLE)))
                    .thenComparing(PluginClient::name))
            .toList();
    if (pods.isEmpty()) {
      throw new PluginException(
          "StoreCluster %s has no running member".formatted(naming.cluster()));
    }
    return pods;
  }

  /// An address that leads to a Pod's port, until this process ends. The local Kubernetes forwards
  /// ports only for kubectl, but its Pods are on this machine.
  synchronized InetSocketAddress reach(Pod pod, int port) {
    InetAddress address = InetAddress.ofLiteral(pod.getStatus().getPodIP());
    if (address.isLoopbackAddress()) {
      return new InetSocketAddress(address, port);
    }
    forwards.values().removeIf(forward -> !forward.isAlive());
    LocalPortForward forward =
        forwards.computeIfAbsent(
            pod.getMetadata().getUid() + port,
            _ ->
                api.client()
                    .pods()
                    .resource(pod)
                    .portForward(port, InetAddress.getLoopbackAddress(), 0));
    return new InetSocketAddress(InetAddress.getLoopbackAddress(), forward.getLocalPort());
  }
}
