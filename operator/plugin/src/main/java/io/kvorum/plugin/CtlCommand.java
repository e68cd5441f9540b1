package io.kvorum.plugin;

import io.fabric8.kubernetes.api.model.Pod;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreUser;
import io.kvorum.operator.model.Naming;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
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
      description = "Program to run. Default: Kvorum's ctl if it is installed, or else etcdctl.")
  @Nullable String program;

  @Parameters(paramLabel = "ARGUMENT", description = "The program's arguments, after --.")
  List<String> arguments = List.of();

  private final PluginClient api;
  private final MemberAccess access;

  CtlCommand(PluginClient api) {
    this.api = api;
    access = new MemberAccess(api);
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    List<String> command =
        program == null ? CtlPrograms.ofProcess().command(arguments) : List.of(program);
    Naming naming;
    Map<String, String> secret;
    if (user != null) {
      StoreUser found =
          api.client().resources(StoreUser.class).inNamespace(api.namespace()).withName(user).get();
      if (found == null) {
        throw new PluginException(
            "there is no StoreUser %s in namespace %s".formatted(user, api.namespace()));
      }
      naming = new Naming(found.getSpec().clusterRef().name(), found.clusterNamespace());
      if (cluster != null && !cluster.equals(naming.cluster())) {
        throw new PluginException(
            "StoreUser %s belongs to %s, not to %s".formatted(user, naming.cluster(), cluster));
      }
      secret = access.read(api.namespace(), found.secretName());
    } else {
      StoreCluster found = api.cluster(cluster);
      naming = new Naming(PluginClient.name(found), api.namespace());
      secret = access.credentials(found);
    }
    return run(command, access.members(naming).getFirst(), secret);
  }

  private int run(List<String> command, Pod member, Map<String, String> secret)
      throws IOException, InterruptedException {
    var builder =
        new ProcessBuilder(Stream.concat(command.stream(), arguments.stream()).toList())
            .inheritIO();
    Map<String, String> variables = builder.environment();
    for (Map.Entry<String, String> file : FILES.entrySet()) {
      if (secret.containsKey(file.getKey())) {
        variables.put(file.getValue(), access.file(secret.get(file.getKey())));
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
          "cannot run %s; install it, or name another with --program".formatted(command.getFirst()),
          e);
    }
  }

  /// Returns a port of localhost that leads to the member, until this process ends.
  private int forward(Pod member) throws IOException {
    InetSocketAddress address = access.reach(member, Naming.CLIENT_PORT);
    var listener = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
    inBackground(() -> {
      while (true) {
        Socket client = listener.accept();
        var server = new Socket(address.getAddress(), address.getPort());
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
