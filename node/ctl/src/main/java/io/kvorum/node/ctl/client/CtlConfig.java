package io.kvorum.node.ctl.client;

import io.kvorum.node.client.ChannelFactory.Limits;
import io.kvorum.node.client.ChannelFactory.Timeouts;
import io.kvorum.node.client.ClientEndpoint;
import io.kvorum.node.client.Login;
import io.kvorum.node.ctl.console.Console;
import io.kvorum.node.ctl.console.ConsoleOutput;
import io.kvorum.node.ctl.console.CtlFailure;
import io.kvorum.node.ctl.console.ExitStatus;
import io.kvorum.node.ctl.console.GoText;
import io.kvorum.node.ctl.console.PasswordPrompt;
import io.kvorum.node.ctl.flags.FlagSpec;
import io.kvorum.node.ctl.flags.FlagValues;
import io.kvorum.node.net.limits.CpuLimit;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/// The global flags of API v3: endpoints, timeouts, TLS, credentials and output format.
public record CtlConfig(
    List<ClientEndpoint> endpoints,
    String writeOut,
    boolean hex,
    boolean debug,
    Duration commandTimeout,
    Timeouts timeouts,
    Limits limits,
    Tls tls,
    Credentials credentials) {

  /// The client's TLS files. An empty path means none.
  ///
  /// @param serverName the name to verify in server certificates; empty for the endpoint's host
  public record Tls(
      String certFile,
      String keyFile,
      String caFile,
      boolean skipVerify,
      boolean required,
      String serverName) {

    /// Whether connections are encrypted even when the endpoint does not say so.
    public boolean wanted() {
      return required || !certFile.isEmpty() || !keyFile.isEmpty() || !caFile.isEmpty();
    }
  }

  /// `user` is `name` or `name:password`, or empty for no authentication.
  public record Credentials(String user, String password) {
    /// Prompts for the password if there is none.
    public Login login(Console console) throws CtlFailure, ConsoleOutput.Closed {
      if (user.isEmpty() || !password.isEmpty()) {
        return new Login(user, password);
      }
      String[] parts = user.split(":", 2);
      return new Login(parts[0], parts.length == 2 ? parts[1] : PasswordPrompt.password(console));
    }
  }

  private static final long DEFAULT_REQUEST_BYTES = 2 << 20;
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
          FlagSpec.duration("command-timeout", "5s", "timeout of a command, including connecting"),
          FlagSpec.duration("dial-timeout", "2s", "timeout of one connection attempt"),
          FlagSpec.duration("keepalive-time", "2s", "interval between keepalive pings"),
          FlagSpec.duration("keepalive-timeout", "6s", "timeout of a keepalive ping"),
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
  public static final List<FlagSpec> FLAGS =
      Stream.concat(OWN_FLAGS.stream(), SrvEndpoints.FLAGS.stream()).toList();

  public CtlConfig {
    endpoints = List.copyOf(endpoints);
  }

  public CtlConfig withLimits(Limits others) {
    return new CtlConfig(
        endpoints, writeOut, hex, debug, commandTimeout, timeouts, others, tls, credentials);
  }

  /// A copy with another command timeout.
  public CtlConfig withCommandTimeout(Duration newCommandTimeout) {
    return new CtlConfig(
        endpoints, writeOut, hex, debug, newCommandTimeout, timeouts, limits, tls, credentials);
  }

  /// A copy for another cluster.
  public CtlConfig forCluster(List<ClientEndpoint> others, Tls tls, Credentials credentials) {
    return new CtlConfig(
        others, writeOut, hex, debug, commandTimeout, timeouts, limits, tls, credentials);
  }

  /// The defaults of the global flags.
  public static CtlConfig defaults() throws CtlFailure, ConsoleOutput.Closed {
    return of(new FlagValues(FLAGS), Console.silent());
  }

  /// Reads the global flags, falling back to environment variables.
  public static CtlConfig of(FlagValues flags, Console console)
      throws CtlFailure, ConsoleOutput.Closed {
    addEnvironment(flags, console);
    if (flags.on("debug")) {
      describe(flags, console.errors());
    }
    return new CtlConfig(
        endpoints(flags, console.errors()),
        flags.text("write-out"),
        flags.on("hex"),
        flags.on("debug"),
        timeout(flags, "command-timeout"),
        new Timeouts(
            timeout(flags, "dial-timeout"),
            flags.duration("keepalive-time"),
            timeout(flags, "keepalive-timeout")),
        limits(flags),
        new Tls(
            flags.text("cert"),
            flags.text("key"),
            flags.text("cacert"),
            flags.on("insecure-skip-tls-verify"),
            !flags.on("insecure-transport"),
            SrvEndpoints.serverName(flags)),
        new Credentials(flags.text("user"), flags.text("password")));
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
        Math.clamp(request <= 0 ? DEFAULT_REQUEST_BYTES : request, 1, Integer.MAX_VALUE),
        Math.clamp(response <= 0 ? Integer.MAX_VALUE : response, 1, Integer.MAX_VALUE));
  }

  private static void addEnvironment(FlagValues flags, Console console)
      throws CtlFailure, ConsoleOutput.Closed {
    var unknown = new TreeSet<String>();
    for (Map.Entry<String, String> entry : console.environment().entrySet()) {
      if (entry.getKey().startsWith(PREFIX) && !OTHER_VARIABLES.contains(entry.getKey())) {
        unknown.add(entry.getKey());
      }
    }
    for (FlagSpec flag : FLAGS) {
      String variable = flag.variable();
      unknown.remove(variable);
      String value = console.environment().getOrDefault(variable, "");
      if (value.isEmpty()) {
        continue;
      }
      if (flags.isSet(flag.name())) {
        throw CtlFailure.error(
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
    for (FlagSpec flag : FLAGS) {
      String value = flag.name().equals("password") ? "" : flags.text(flag.name());
      lines.add(
          flag.variable() + "=" + (flag.kind() == FlagSpec.Kind.LIST ? "[" + value + "]" : value));
    }
    for (String line : lines) {
      errors.line(line);
    }
  }

  private static List<ClientEndpoint> endpoints(FlagValues flags, ConsoleOutput errors)
      throws CtlFailure, ConsoleOutput.Closed {
    List<String> found = SrvEndpoints.find(flags, errors);
    return endpoints(found.isEmpty() ? flags.list("endpoints") : found);
  }

  public static List<ClientEndpoint> endpoints(List<String> texts) throws CtlFailure {
    var endpoints = new ArrayList<ClientEndpoint>();
    for (String text : texts) {
      endpoints.add(endpoint(text));
    }
    if (endpoints.isEmpty()) {
      throw CtlFailure.of(ExitStatus.BAD_CONNECTION, "etcdclient: no available endpoints");
    }
    return endpoints;
  }

  public static ClientEndpoint endpoint(String text) throws CtlFailure {
    return ClientEndpoint.parse(text)
        .orElseThrow(() ->
            CtlFailure.badArguments(
                "bad endpoint %s: expected host:port, http://host:port or https://host:port"
                    .formatted(GoText.quote(text))));
  }
}
