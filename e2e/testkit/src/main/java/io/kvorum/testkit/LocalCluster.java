package io.kvorum.testkit;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/// A cluster on this machine, with etcdctl as its client. Closing it kills its members.
public abstract class LocalCluster<M extends LocalMember> implements AutoCloseable {

  private static final Duration DIAL_TIMEOUT = Duration.ofMinutes(1);

  protected final List<M> members = new ArrayList<>();
  private final Duration commandTimeout;

  /// Whose certificate etcdctl shows, where one is asked for.
  private String shown = "client";

  /// Who etcdctl says it is.
  private List<String> identity = List.of();

  protected LocalCluster(Duration commandTimeout) {
    this.commandTimeout = commandTimeout;
  }

  public List<M> members() {
    return members;
  }

  public M member(int index) {
    return members.get(index);
  }

  /// `infra0=http://...,infra1=http://...`
  public String initialCluster() {
    return members.stream()
        .map(member -> member.name() + "=" + member.peerUrl())
        .collect(Collectors.joining(","));
  }

  /// All client endpoints, as `--endpoints` takes them.
  public String endpoints() {
    return members.stream().map(LocalMember::endpoint).collect(Collectors.joining(","));
  }

  /// Runs etcdctl against all members.
  public Program.Result etcdctl(String... arguments) {
    return feed("", arguments);
  }

  public Program.Result feed(String input, String... arguments) {
    return command(arguments)
        .run(input.getBytes(StandardCharsets.UTF_8), DIAL_TIMEOUT.plus(commandTimeout));
  }

  /// etcdctl against all members, to be started.
  public Program.Launch command(String... arguments) {
    return commandAt(endpoints(), arguments);
  }

  private Program.Launch commandAt(String endpoints, String... arguments) {
    return Program.command("etcdctl", "--endpoints=" + endpoints)
        .with("--command-timeout=" + commandTimeout.toSeconds() + "s")
        .with("--dial-timeout=" + DIAL_TIMEOUT.toSeconds() + "s")
        .with(flags().toArray(String[]::new))
        .with(arguments);
  }

  /// From now on etcdctl shows this certificate, if one is asked for, and has these flags.
  public void identify(String certificate, String... flags) {
    shown = certificate;
    identity = List.of(flags);
  }

  /// What every etcdctl says of itself.
  public List<String> flags() {
    var flags = new ArrayList<String>(identity);
    certificates()
        .ifPresent(certificates -> {
          flags.add("--cacert=" + certificates.file("ca.crt"));
          flags.add("--cert=" + certificates.file(shown + ".crt"));
          flags.add("--key=" + certificates.file(shown + ".key"));
        });
    return flags;
  }

  /// The certificates of members that ask for such.
  protected abstract Optional<Certificates> certificates();

  /// Runs etcdctl, which must succeed, and gives what it printed.
  public String succeed(String... arguments) {
    return output(etcdctl(arguments), arguments);
  }

  /// As above, against one member.
  public String succeedAt(String endpoint, String... arguments) {
    return output(commandAt(endpoint, arguments).run(DIAL_TIMEOUT.plus(commandTimeout)), arguments);
  }

  /// The output of a command, which must have succeeded.
  protected static String output(Program.Result result, String... arguments) {
    if (result.exitCode() != 0) {
      throw new AssertionError(
          "%s exited with code %d: %s%s"
              .formatted(List.of(arguments), result.exitCode(), result.output(), result.errors()));
    }
    return result.output();
  }

  @Override
  public void close() {
    members.forEach(LocalMember::close);
  }
}
