package io.kvorum.node.cli.command;

import io.kvorum.node.cli.flags.FlagSpec;
import io.kvorum.node.cli.flags.FlagValues;
import io.kvorum.node.cli.terminal.Console;
import io.kvorum.node.cli.terminal.ConsoleOutput;
import io.kvorum.node.client.ChannelFactory.Limits;
import io.kvorum.node.client.ChannelFactory.Timeouts;
import io.kvorum.node.client.ClientEndpoint;
import io.kvorum.node.client.cluster.ClientConfig;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.client.compat.GoText;
import io.kvorum.node.net.limits.CpuLimit;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/// The global flags of API v3: endpoints, timeouts, TLS, credentials and output format.
public final class GlobalFlags {

  private static final String PREFIX = "ETCDCTL_";
  private static final Set<String> OTHER_VARIABLES =
      Set.of("ETCDCTL_API", "ETCDCTL_WATCH_KEY", "ETCDCTL_WATCH_RANGE_END");

  private static final List<FlagSpec> OWN_FLAGS =
      List.of(
          FlagSpec.list(
              "endpoints",
              "127.0.0.1:2379",
              "members to connect to (host:port or URL), tried in order"),
          FlagSpec.text(
                  "write-out", "simple", "output format: simple, json, fields, table or protobuf")
              .withLetter('w'),
          FlagSpec.toggle("hex", "print keys and values as hexadecimal escapes"),
          duration(
              "command-timeout",
              ClientConfig.COMMAND_TIMEOUT,
              "timeout of a command, including connecting"),
          duration("dial-timeout", ClientConfig.DIAL_TIMEOUT, "timeout of one connection attempt"),
          duration(
              "keepalive-time", ClientConfig.KEEPALIVE_TIME, "interval between keepalive pings"),
          duration(
              "keepalive-timeout", ClientConfig.KEEPALIVE_TIMEOUT, "timeout of a keepalive ping"),
          FlagSpec.number("max-request-bytes", "maximum request size; 0 means 2 MiB"),
          FlagSpec.number("max-recv-bytes", "maximum response size; 0 means 2 GiB"),
          FlagSpec.toggle("debug", "print the flags and the client's log to stderr"),
          FlagSpec.text("user", "", "name[:password]; prompts if there is no password"),
          FlagSpec.text("password", "", "password of --user"),
          FlagSpec.text("cacert", "", "verify servers with this bundle of CA certificates (PEM)"),
          FlagSpec.text("cert", "", "the client's certificate (PEM)"),
          FlagSpec.text("key", "", "the client's private key (PEM)"),
          FlagSpec.toggleOn(
              "insecure-transport", "use TLS only for https endpoints or with TLS flags"),
          FlagSpec.toggle(
              "insecure-skip-tls-verify", "do not verify server certificates (for tests only)"));

  /// The flags of every command.
  public static final List<FlagSpec> ALL =
      Stream.concat(OWN_FLAGS.stream(), SrvEndpoints.FLAGS.stream()).toList();

  private GlobalFlags() {}

  private static FlagSpec duration(String name, Duration byDefault, String help) {
    return FlagSpec.duration(name, GoText.duration(byDefault.toNanos()), help);
  }

  /// Reads the global flags, falling back to environment variables.
  public static ClientConfig read(FlagValues flags, Console console)
      throws ClientFailure, ConsoleOutput.Closed {
    addEnvironment(flags, console);
    if (flags.on("debug")) {
      describe(flags, console.errors());
    }
    return new ClientConfig(
        endpoints(flags, console.errors()),
        timeout(flags, "command-timeout"),
        new Timeouts(
            timeout(flags, "dial-timeout"),
            flags.duration("keepalive-time"),
            timeout(flags, "keepalive-timeout")),
        limits(flags),
        new ClientConfig.Tls(
            flags.text("cert"),
            flags.text("key"),
            flags.text("cacert"),
            flags.on("insecure-skip-tls-verify"),
            !flags.on("insecure-transport"),
            SrvEndpoints.serverName(flags)),
        new ClientConfig.Credentials(flags.text("user"), flags.text("password")));
  }

  /// A CPU limit stretches a default, but not what the user has asked for.
  private static Duration timeout(FlagValues flags, String name) {
    return flags.isSet(name)
        ? flags.duration(name)
        : CpuLimit.OF_PROCESS.stretch(flags.duration(name));
  }

  private static Limits limits(FlagValues flags) {
    long request = flags.number("max-request-bytes");
    long response = flags.number("max-recv-bytes");
    return new Limits(
        Math.clamp(request <= 0 ? ClientConfig.REQUEST_BYTES : request, 1, Integer.MAX_VALUE),
        Math.clamp(response <= 0 ? Integer.MAX_VALUE : response, 1, Integer.MAX_VALUE));
  }

  private static void addEnvironment(FlagValues flags, Console console)
      throws ClientFailure, ConsoleOutput.Closed {
    var unknown = new TreeSet<String>();
    for (Map.Entry<String, String> entry : console.environment().entrySet()) {
      if (entry.getKey().startsWith(PREFIX) && !OTHER_VARIABLES.contains(entry.getKey())) {
        unknown.add(entry.getKey());
      }
    }
    for (FlagSpec flag : ALL) {
      String variable = flag.variable();
      unknown.remove(variable);
      String value = console.environment().getOrDefault(variable, "");
      if (value.isEmpty()) {
        continue;
      }
      if (flags.isSet(flag.name())) {
        throw ClientFailure.error(
            ("conflicting environment variable \"%s\" is shadowed by corresponding command-line "
                    + "flag (either unset environment variable or disable flag)")
                .formatted(variable));
      }
      flags.set(flag, value, "environment variable " + variable);
    }
    for (String variable : unknown) {
      console.errors().line("unrecognized environment variable " + variable);
    }
  }

  private static void describe(FlagValues flags, ConsoleOutput errors) throws ConsoleOutput.Closed {
    var lines = new TreeSet<String>();
    for (FlagSpec flag : ALL) {
      String value = flag.name().equals("password") ? "" : flags.text(flag.name());
      lines.add(
          flag.variable() + "=" + (flag.kind() == FlagSpec.Kind.LIST ? "[" + value + "]" : value));
    }
    for (String line : lines) {
      errors.line(line);
    }
  }

  private static List<ClientEndpoint> endpoints(FlagValues flags, ConsoleOutput errors)
      throws ClientFailure, ConsoleOutput.Closed {
    List<String> found = SrvEndpoints.find(flags, errors);
    return ClientConfig.endpoints(found.isEmpty() ? flags.list("endpoints") : found);
  }
}
