package io.kvorum.localkube.cluster;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.localkube.api.ObjectRef;
import io.kvorum.localkube.api.Patch;
import io.kvorum.localkube.api.ResourceApi;
import io.kvorum.localkube.api.ResourceType;
import io.kvorum.localkube.api.WriteOptions;
import io.kvorum.localkube.apiserver.ApiServer;
import io.kvorum.localkube.apiserver.ServingCertificate;
import io.kvorum.localkube.auth.Authorizer;
import io.kvorum.localkube.auth.BearerTokens;
import io.kvorum.localkube.control.Controllers;
import io.kvorum.localkube.control.DirectKubeletApi;
import io.kvorum.localkube.json.Json;
import io.kvorum.localkube.kubelet.Addresses;
import io.kvorum.localkube.kubelet.ImageCatalogue;
import io.kvorum.localkube.kubelet.Kubelet;
import io.kvorum.localkube.store.ObjectStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/// A Kubernetes for one machine: an API server, controllers, and nodes whose Pods are processes.
///
/// All its state is in one directory, and a later start resumes from there. Closing it stops all
/// its processes and keeps the state.
public final class LocalKube implements AutoCloseable {

  private static final String ADMIN = "kubernetes-admin";
  private static final long ACCOUNT_TOKEN_SECONDS = 31_536_000;

  /// The startup options.
  ///
  /// @param stateFolder the directory for all state
  /// @param port the API's port on 127.0.0.1; 0 picks a free one
  /// @param launcher the `kvorum` script, which runs this project's own images
  /// @param nodes the number of simulated nodes
  public record Options(Path stateFolder, int port, Path launcher, int nodes) {
    private static final int NODES = 5;

    public Options(Path stateFolder, int port, Path launcher) {
      this(stateFolder, port, launcher, NODES);
    }
  }

  private final StateDir folder;
  private final FolderLock lock;
  private final ObjectStore store;
  private final ResourceApi api;
  private final BearerTokens tokens;
  private final ApiServer server;
  private final Addresses addresses;
  private final Kubeconfig kubeconfig;
  private final Kubelet kubelet;
  private final Controllers controllers;

  /// Starts the cluster. The API is serving when this returns.
  public LocalKube(Options options) throws IOException {
    this.folder = StateDir.open(options.stateFolder());
    this.lock = FolderLock.take(folder.pid());
    this.store = new ObjectStore(folder.server("objects.journal"));
    this.addresses = new Addresses(folder.server("addresses"), new SplittableRandom());
    this.api =
        new ResourceApi(
            store, (namespace, name) -> addresses.of("services/" + namespace, name, ""));
    this.tokens = new BearerTokens(store, folder.server("token.key"));
    createDefaultObjects();
    forgetReadiness();
    ServingCertificate certificate = ServingCertificate.open(folder.server("certificate.p12"));
    this.server =
        new ApiServer(
            api,
            new Authorizer(store, folder.logs().resolve("access.log")),
            tokens,
            new ContainerLogs(api, folder.root()),
            certificate,
            options.port());
    this.kubeconfig = new Kubeconfig("https://127.0.0.1:" + server.port(), certificate.pem());
    kubeconfig.write(folder.kubeconfig(), ADMIN, tokens.admin(), "default");
    this.kubelet =
        new Kubelet(
            new DirectKubeletApi(api, this::credentials),
            new ImageCatalogue(options.launcher()),
            addresses,
            folder.root(),
            IntStream.rangeClosed(1, options.nodes()).mapToObj(i -> "node-" + i).toList());
    this.controllers = new Controllers(api);
  }

  /// Creates the objects that every cluster starts with.
  private void createDefaultObjects() {
    for (String namespace : List.of("default", "kube-system", "kube-public")) {
      createIfAbsent("namespaces", Json.object(), namespace);
    }
    ObjectNode storage = Json.object();
    storage.put("provisioner", "kvorum.io/folders");
    storage.put("volumeBindingMode", "WaitForFirstConsumer");
    storage.put("allowVolumeExpansion", true);
    Json.with(storage, "metadata", "annotations")
        .put("storageclass.kubernetes.io/is-default-class", "true");
    createIfAbsent("storageclasses.storage.k8s.io", storage, "local");
    ObjectNode all = Json.object();
    ObjectNode rule = all.putArray("rules").addObject();
    for (String field : List.of("apiGroups", "resources", "verbs")) {
      rule.putArray(field).add("*");
    }
    createIfAbsent("clusterroles.rbac.authorization.k8s.io", all, "cluster-admin");
  }

  /// Marks the Pods from a previous run as unready, because they have no process yet.
  private void forgetReadiness() {
    ResourceType pods = api.type("pods");
    for (ObjectNode pod : api.all(pods, "")) {
      api.rewrite(ObjectRef.of(pods, pod), LocalKube::unready, WriteOptions.of("kubelet"));
    }
  }

  private static ObjectNode unready(ObjectNode pod) {
    for (JsonNode each : Json.items(pod, "status", "conditions")) {
      if (each instanceof ObjectNode condition && Json.text(condition, "type").endsWith("Ready")) {
        condition.put("status", "False").put("reason", "KubeletStarted");
      }
    }
    return pod;
  }

  private void createIfAbsent(String resource, ObjectNode object, String name) {
    ResourceType type = api.type(resource);
    if (api.find(new ObjectRef(type, "", name, "")).isEmpty()) {
      Json.with(object, "metadata").put("name", name);
      api.create(type, "", object, WriteOptions.of("localkube"));
    }
  }

  /// Writes a kubeconfig that lets a Pod's processes authenticate as their service account.
  private synchronized String credentials(String namespace, String account) {
    ObjectNode found = api.get(new ObjectRef(api.type("serviceaccounts"), namespace, account, ""));
    Path file = folder.server(namespace + "_" + account + ".kubeconfig");
    String uid = Json.text(found, "metadata", "uid");
    String token = tokens.serviceAccount(namespace, account, uid, ACCOUNT_TOKEN_SECONDS);
    kubeconfig.write(file, account, token, namespace);
    return file.toString();
  }

  public Path kubeconfig() {
    return folder.kubeconfig();
  }

  /// The API's address.
  public String url() {
    return kubeconfig.server();
  }

  public StateDir folder() {
    return folder;
  }

  public ResourceApi api() {
    return api;
  }

  /// Applies an object as `kubectl apply --server-side --force-conflicts` would.
  public ObjectNode apply(ObjectNode object, String manager) {
    String version = Json.text(object, "apiVersion");
    String kind = Json.text(object, "kind");
    ResourceType type =
        api.catalogue()
            .ofKind(version, kind)
            .orElseThrow(
                () -> new IllegalArgumentException("no resource " + kind + " in " + version));
    String stated = Json.text(object, "metadata", "namespace");
    String namespace = type.namespaced() && stated.isEmpty() ? "default" : stated;
    String name = Json.text(object, "metadata", "name");
    return api.patch(
        new ObjectRef(type, namespace, name, ""),
        new Patch.Apply(object, true),
        WriteOptions.of(manager));
  }

  /// Stops all Pods gracefully, and then the API. The state is kept.
  @Override
  public void close() {
    controllers.close();
    kubelet.close();
    server.close();
    store.close();
    addresses.close();
    lock.close();
  }
}
