package io.kvorum.plugin;

import com.google.common.net.HostAndPort;
import io.kvorum.console.ConsoleConfig;
import io.kvorum.console.ConsoleServer;
import io.kvorum.console.Fleet;
import io.kvorum.node.client.ClientEndpoint;
import io.kvorum.node.client.cluster.ClientChannels;
import io.kvorum.node.client.cluster.ClientConfig;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.net.tls.Pem;
import java.io.IOException;
import java.io.PrintWriter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// `kubectl kvorum console`, which is also `./kvorum console`.
@Command(
    name = "console",
    description = {
      "Show the clusters, their keys and their past in a browser.",
      "It shows the StoreClusters that your kubeconfig may see, or with --endpoints any Kvorum or etcd."
          + " It prints a link that logs in, and then a line of JSON for each change."
    })
final class ConsoleCommand implements Callable<Integer> {
  @Option(
      names = "--endpoints",
      split = ",",
      paramLabel = "URL",
      description = "Members of one store, instead of Kubernetes.")
  List<String> endpoints = List.of();

  @Option(names = "--cacert", paramLabel = "FILE", description = "CA of the store's certificates.")
  String caFile = "";

  @Option(names = "--cert", paramLabel = "FILE", description = "Client certificate for the store.")
  String certFile = "";

  @Option(names = "--key", paramLabel = "FILE", description = "Key of the client certificate.")
  String keyFile = "";

  @Option(
      names = "--optional-certs",
      description =
          "Connect without TLS while the file of --cacert does not exist, as with an optional Secret.")
  boolean optionalCerts;

  @Option(
      names = "--store-login",
      description = "Print no link. Everybody logs in as a user of the store at --endpoints.")
  boolean storeLogin;

  @Option(
      names = "--listen",
      paramLabel = "HOST:PORT",
      description = "Address to listen on. Default: 127.0.0.1 and a free port.")
  String listen = "127.0.0.1:0";

  @Option(
      names = "--host",
      paramLabel = "NAME",
      description = "A name other than localhost by which browsers reach the console.")
  List<String> hosts = List.of();

  @Option(
      names = "--tls",
      arity = "2",
      hideParamSyntax = true,
      paramLabel = "CERT KEY",
      description = "Serve HTTPS with these files.")
  List<Path> tls = List.of();

  @Option(names = "--read-only", description = "Reject all changes.")
  boolean readOnly;

  @Option(
      names = "--hide-values",
      paramLabel = "REGEX",
      defaultValue = "^/registry/secrets/",
      description =
          "Hide the values of matching keys until somebody asks to see one; ^ matches all keys. Default: ${DEFAULT-VALUE}")
  Pattern hidden = Pattern.compile("");

  @Option(
      names = "--idle",
      paramLabel = "DURATION",
      converter = OperationCommand.Span.class,
      description = "End a session after this time without input. Default: 1h.")
  Duration idle = Duration.ofHours(1);

  private final PluginClient api;
  private final PrintWriter out;

  ConsoleCommand(PluginClient api, PrintWriter out) {
    this.api = api;
    this.out = out;
  }

  @Override
  public Integer call() throws InterruptedException {
    if (endpoints.isEmpty() && (storeLogin || !(caFile + certFile + keyFile).isEmpty())) {
      throw new PluginException("--store-login, --cacert, --cert and --key need --endpoints");
    }
    if (optionalCerts && caFile.isEmpty()) {
      throw new PluginException("--optional-certs needs --cacert");
    }
    try (var server =
        new ConsoleServer(
            config(),
            endpoints.isEmpty() ? new KubernetesFleet(api) : store(),
            out::println,
            InstantSource.system())) {
      out.println("The console is at " + server.link());
      Thread.currentThread().join();
      return 0;
    } catch (ClientFailure | IOException | GeneralSecurityException | IllegalArgumentException e) {
      throw new PluginException(
          "cannot start the console on %s: %s".formatted(listen, e.getMessage()), e);
    }
  }

  private ConsoleConfig config() throws IOException, GeneralSecurityException {
    HostAndPort address = HostAndPort.fromString(listen).withDefaultPort(0);
    return new ConsoleConfig(
        new InetSocketAddress(InetAddress.getByName(address.getHost()), address.getPort()),
        hosts.stream().map(host -> host.toLowerCase(Locale.ROOT)).toList(),
        tls.isEmpty() ? null : Pem.serverContext(tls.get(0), tls.get(1)),
        storeLogin,
        readOnly,
        hidden,
        idle);
  }

  private Fleet store() throws ClientFailure {
    Fleet.Address given =
        address(new ClientConfig.Tls(certFile, keyFile, caFile, false, false, ""));
    Fleet.Address plain = address(new ClientConfig.Tls("", "", "", false, false, ""));
    // A Pod may start before its optional Secret exists.
    Fleet fleet = _ -> optionalCerts && Files.notExists(Path.of(caFile)) ? plain : given;
    // A mistake in the files shows now, and not in the browser.
    var _ = ClientChannels.context(fleet.address("").client().tls());
    return fleet;
  }

  private Fleet.Address address(ClientConfig.Tls files) throws ClientFailure {
    List<ClientEndpoint> members = ClientConfig.endpoints(endpoints);
    return new Fleet.Address(
        ClientConfig.of(members, files, new ClientConfig.Credentials("", "")),
        members.stream()
            .filter(each -> each.port() > 0)
            .map(each ->
                URI.create(
                    "%s://%s/metrics"
                        .formatted(
                            each.secure() || files.wanted() ? "https" : "http",
                            HostAndPort.fromParts(each.host(), each.port()))))
            .toList());
  }
}
