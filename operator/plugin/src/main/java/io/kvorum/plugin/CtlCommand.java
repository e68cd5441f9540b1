package io.kvorum.plugin;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.client.readiness.Readiness;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreUser;
import io.kvorum.crds.TlsSpec;
import io.kvorum.operator.model.BuiltInUser;
import io.kvorum.operator.model.Naming;
import io.kvorum.operator.model.Plane;
import io.kvorum.operator.model.PodState;
import io.kvorum.operator.objects.Labels;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `kubectl kvorum ctl`. The credentials reach the program in variables and private files.
@Command(
    name = "ctl",
    description = {
      "Run ctl or etcdctl against a cluster, as one of its users.",
      "Example: kubectl kvorum ctl --as apisix -- get --prefix /apisix/"
    })
final class CtlCommand implements Callable<Integer> {
  private static final Map<String, String> FILES =
      Map.of("ca.crt", "ETCDCTL_CACERT", "tls.crt", "ETCDCTL_CERT", "tls.key", "ETCDCTL_KEY");

  @Option(
      names = "--as",
      paramLabel = "STOREUSER",
      description = "Name of the StoreUser. Default: root, if the cluster has spec.auth.")
  @Nullable String user;

  @Option(
      names = "--cluster",
      paramLabel = "NAME",
      description = "Name of the StoreCluster. Default: that of the user, or the only one.")
  @Nullable String cluster;

  @Option(
      names = "--program",
      paramLabel = "FILE",
      description = "Program to run. Default: ctl in a checkout, and otherwise etcdctl.")
  @Nullable String program;

  @Parameters(paramLabel = "ARGUMENT", description = "The program's arguments, after --.")
  List<String> arguments = List.of();

  private final PluginClient api;

  CtlCommand(PluginClient api) {
    this.api = api;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    Naming naming;
    String secret;
    if (user != null) {
      StoreUser found =
          api.client().resources(StoreUser.class).inNamespace(api.namespace()).withName(user).get();
      if (found == null) {
        throw new PluginException(
            "there is no StoreUser %s in namespace %s".formatted(user, api.namespace()));
      }
      naming = new Naming(found.getSpec().clusterRef().name(), found.clusterNamespace());
      secret = found.secretName();
    } else {
      StoreCluster found = api.cluster(cluster);
      naming = new Naming(PluginClient.name(found), api.namespace());
      TlsSpec.Source source = found.getSpec().tls().client().source();
      secret =
          found.getSpec().auth() != null
              ? naming.secretOf(BuiltInUser.ROOT)
              : source == TlsSpec.Source.NONE
                  ? null
                  : source == TlsSpec.Source.OPERATOR
                      ? Plane.CLIENT.secret(naming, "app")
                      : Plane.CLIENT.bundle(naming);
    }
    return run(member(naming), secret == null ? Map.of() : read(secret));
  }

  private Map<String, String> read(String name) {
    Secret secret = api.client().secrets().inNamespace(api.namespace()).withName(name).get();
    if (secret == null) {
      throw new PluginException(
          "Secret %s does not exist yet; see the status of its owner".formatted(name));
    }
    var data = new HashMap<>(secret.getData());
    data.replaceAll(
        (_, value) -> new String(Base64.getDecoder().decode(value), StandardCharsets.UTF_8));
    return data;
  }

  private Pod member(Naming naming) {
    return api
        .client()
        .pods()
        .inNamespace(naming.namespace())
        .withLabels(
            Map.of(Labels.CLUSTER, naming.cluster(), Labels.ROLE, PodState.Role.VOTER.text()))
        .list()
        .getItems()
        .stream()
        .filter(pod -> Readiness.isPodReady(pod) && !pod.isMarkedForDeletion())
        .findFirst()
        .orElseThrow(() ->
            new PluginException("StoreCluster %s has no ready member".formatted(naming.cluster())));
  }

  private int run(Pod member, Map<String, String> secret) throws IOException, InterruptedException {
    Path folder = Files.createTempDirectory("kvorum-ctl");
    folder.toFile().deleteOnExit();
    var builder =
        new ProcessBuilder(Stream.concat(command().stream(), arguments.stream()).toList())
            .inheritIO();
    Map<String, String> variables = builder.environment();
    for (Map.Entry<String, String> file : FILES.entrySet()) {
      if (secret.containsKey(file.getKey())) {
        Path path = folder.resolve(file.getKey());
        path.toFile().deleteOnExit();
        variables.put(
            file.getValue(), Files.writeString(path, secret.get(file.getKey())).toString());
      }
    }
    if (secret.containsKey("password")) {
      variables.put("ETCDCTL_USER", secret.get("username"));
      variables.put("ETCDCTL_PASSWORD", secret.get("password"));
    }
    // The members' certificate is valid for localhost.
    variables.put(
        "ETCDCTL_ENDPOINTS",
        "%s://localhost:%d"
            .formatted(secret.containsKey("ca.crt") ? "https" : "http", forward(member)));
    try {
      return builder.start().waitFor();
    } catch (IOException e) {
      throw new PluginException(
          "cannot run %s; install it, or name another with --program"
              .formatted(command().getFirst()),
          e);
    }
  }

  private List<String> command() {
    Path launcher = Path.of(System.getProperty("kvorum.root", ""), "kvorum").toAbsolutePath();
    return program != null
        ? List.of(program)
        : System.getProperty("kvorum.root") != null && Files.isRegularFile(launcher)
            ? List.of(launcher.toString(), "ctl")
            : List.of("etcdctl");
  }

  /// Returns a local port that leads to the member, until this process ends. The local Kubernetes
  /// has no port-forward, but its Pods are on this machine.
  private int forward(Pod member) throws IOException {
    InetAddress address = InetAddress.ofLiteral(member.getStatus().getPodIP());
    if (!address.isLoopbackAddress()) {
      return api.client()
          .pods()
          .resource(member)
          .portForward(Naming.CLIENT_PORT, InetAddress.getLoopbackAddress(), 0)
          .getLocalPort();
    }
    var listener = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
    inBackground(() -> {
      while (true) {
        Socket client = listener.accept();
        var server = new Socket(address, Naming.CLIENT_PORT);
        inBackground(() -> copy(client, server));
        inBackground(() -> copy(server, client));
      }
    });
    return listener.getLocalPort();
  }

  private static long copy(Socket from, Socket to) throws IOException {
    try (from;
        to) {
      return from.getInputStream().transferTo(to.getOutputStream());
    }
  }

  /// The program reports a connection that fails.
  private static void inBackground(Callable<?> work) {
    Thread.ofVirtual().start(new FutureTask<>(work));
  }
}
