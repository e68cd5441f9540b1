package io.kvorum.node.ctl.v2;

import io.kvorum.node.cli.command.SrvEndpoints;
import io.kvorum.node.cli.flags.FlagSpec;
import io.kvorum.node.cli.flags.FlagValues;
import io.kvorum.node.cli.terminal.Console;
import io.kvorum.node.cli.terminal.ConsoleOutput;
import io.kvorum.node.cli.terminal.PasswordPrompt;
import io.kvorum.node.client.cluster.ClientConfig;
import io.kvorum.node.client.compat.ClientFailure;
import java.time.Duration;
import java.util.List;

/// The global flags of API v2.
record V2CtlConfig(
    List<String> endpoints,
    boolean sync,
    boolean debug,
    String output,
    Duration timeout,
    Duration totalTimeout,
    ClientConfig.Tls tls,
    ClientConfig.Credentials credentials) {

  private static final String DEFAULT_ENDPOINTS = "http://127.0.0.1:2379,http://127.0.0.1:4001";
  private static final List<String> FORMATS = List.of("simple", "extended", "json");

  /// The flags for endpoints, by precedence. All but the first are deprecated.
  private static final List<String> ENDPOINT_FLAGS = List.of("endpoints", "endpoint", "peers");

  /// The global flags, which precede the command.
  static final List<FlagSpec> FLAGS =
      List.of(
          FlagSpec.toggle("debug", "show each request as a curl command on stderr"),
          FlagSpec.toggle("no-sync", "use --endpoints, not the cluster's client URLs"),
          FlagSpec.text("output", "simple", "output format: simple, extended or json")
              .withLetter('o'),
          FlagSpec.list(
              "endpoints", "", "members to connect to (default " + DEFAULT_ENDPOINTS + ")"),
          FlagSpec.list("endpoint", "", "deprecated name of --endpoints"),
          FlagSpec.list("peers", "", "deprecated name of --endpoints").withLetter('C'),
          FlagSpec.text("discovery-srv", "", "domain whose SRV records list the members")
              .withLetter('D'),
          FlagSpec.text("discovery-srv-name", "", "suffix of the SRV service name"),
          FlagSpec.toggle("insecure-discovery", "also accept SRV records of members without TLS"),
          FlagSpec.text("cert-file", "", "the client's certificate (PEM)"),
          FlagSpec.text("key-file", "", "the client's private key (PEM)"),
          FlagSpec.text("ca-file", "", "verify servers with this bundle of CA certificates (PEM)"),
          FlagSpec.text("username", "", "name[:password]; prompts if there is no password")
              .withLetter('u'),
          FlagSpec.duration("timeout", "2s", "timeout of one connection attempt"),
          FlagSpec.duration("total-timeout", "5s", "timeout of a command, except watches"));

  V2CtlConfig {
    endpoints = List.copyOf(endpoints);
  }

  static V2CtlConfig of(FlagValues flags, Console console)
      throws ClientFailure, ConsoleOutput.Closed {
    for (FlagSpec flag : FLAGS) {
      String variable = flag.variable();
      String value = console.environment().getOrDefault(variable, "");
      if (!value.isEmpty() && !flags.isSet(flag.name())) {
        flags.set(flag, value, "environment variable " + variable);
      }
    }
    List<String> found = SrvEndpoints.find(flags, console.errors());
    return new V2CtlConfig(
        found.isEmpty() ? endpoints(flags) : found,
        !flags.on("no-sync"),
        flags.on("debug"),
        format(flags.text("output")),
        flags.duration("timeout"),
        flags.duration("total-timeout"),
        new ClientConfig.Tls(
            flags.text("cert-file"),
            flags.text("key-file"),
            flags.text("ca-file"),
            false,
            false,
            SrvEndpoints.serverName(flags)),
        credentials(flags.text("username"), console));
  }

  private static String format(String name) throws ClientFailure {
    if (!FORMATS.contains(name)) {
      throw ClientFailure.error("Unsupported output format: " + name);
    }
    return name;
  }

  private static List<String> endpoints(FlagValues flags) throws ClientFailure {
    for (String flag : ENDPOINT_FLAGS) {
      List<String> named = flags.list(flag);
      if (!named.isEmpty()) {
        return checked(named);
      }
    }
    return List.of(DEFAULT_ENDPOINTS.split(",", -1));
  }

  /// Validates the endpoints and converts them to base URLs. The default scheme is http.
  private static List<String> checked(List<String> endpoints) throws ClientFailure {
    for (String endpoint : endpoints) {
      if (ClientConfig.endpoint(endpoint).isUnix()) {
        throw ClientFailure.badArguments(
            "%s: the API v2 client does not support unix sockets; use http://host:port"
                .formatted(endpoint));
      }
    }
    return endpoints.stream().map(V2CtlConfig::url).toList();
  }

  /// The endpoint's base URL, without a trailing slash.
  static String url(String endpoint) {
    String url = endpoint.contains("://") ? endpoint : "http://" + endpoint;
    return url.endsWith("/") ? url.substring(0, url.length() - 1) : url;
  }

  private static ClientConfig.Credentials credentials(String user, Console console)
      throws ClientFailure, ConsoleOutput.Closed {
    int colon = user.indexOf(':');
    if (user.isEmpty() || colon >= 0) {
      return new ClientConfig.Credentials(
          colon < 0 ? "" : user.substring(0, colon), user.substring(colon + 1));
    }
    return new ClientConfig.Credentials(user, PasswordPrompt.password(console));
  }
}
