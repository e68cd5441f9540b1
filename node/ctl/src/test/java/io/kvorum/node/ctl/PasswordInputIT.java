package io.kvorum.node.ctl;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.kvorum.testkit.EtcdServer;
import io.kvorum.testkit.Program;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Passwords on standard input, with etcdctl as the control. Inputs have one character per byte.
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("tools")
final class PasswordInputIT {

  private static final String ROOT = " --user=root:root";

  @AutoClose private EtcdServer server;
  private int users;

  @BeforeAll
  void start(@TempDir Path directory) {
    server = new EtcdServer(directory, "--bcrypt-cost=4");
    succeed("user add root:root", "");
    succeed("user add kept:kept", "");
    succeed("auth enable", "");
  }

  @ParameterizedTest
  @ValueSource(strings = {"secret", "secret\n", "secret\r\n", " \tsecret \n", "secret\nmore\n"})
  void withoutAPrompt_thePasswordIsTheWord(String input) {
    String ours = "user" + users++;
    String theirs = "user" + users++;

    succeed("user add " + ours + " --interactive=false" + ROOT, input);
    stock("user add " + theirs + " --interactive=false" + ROOT, input);

    assertPassword(ours, "secret");
    assertPassword(theirs, "secret");

    succeed("user passwd " + ours + " --interactive=false" + ROOT, input.replace("secret", "new"));
    assertPassword(ours, "new");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "\n", "\r\n"})
  void atAPrompt_thePasswordIsTheLineWithoutBlanksAroundIt(String end) {
    String user = "user" + users++;
    String password = "\"a b\"";

    succeed("user add " + user + ROOT, " " + password + " \r\n" + password + end);

    assertPassword(user, password);
    succeed("user get " + user + " --user=" + user, password + end);
  }

  static Stream<Arguments> unusable() {
    return Stream.of("add new", "passwd kept")
        .map(command -> "user " + command + " --interactive=false")
        .flatMap(command ->
            Stream.of(
                arguments(command, "", "empty password"),
                arguments(command, " \r\n", "empty password"),
                arguments(command, "\nsecret\n", "empty password"),
                arguments(command, "two words\n", "several words"),
                arguments(command, "\u00ef\u00bb\u00bfsecret\n", "byte order mark"),
                arguments(command, "p\u00e4ss\n", "not UTF-8")));
  }

  static Stream<Arguments> unusableArguments() {
    return Stream.of(
        arguments("user add new:", "", "--no-password"),
        arguments("user add new:p\u00e4ss", "", "UTF-8"),
        arguments("user add new --new-user-password=p\u00e4ss", "", "UTF-8"),
        arguments("user add new", "\r\n\r\n", "empty password"));
  }

  @ParameterizedTest
  @MethodSource({"unusable", "unusableArguments"})
  void unusablePassword_isRejectedWithItsCause(String command, String input, String cause) {
    CommandRun run = ctl(command + ROOT, input);

    assertThat(run.errors()).contains(cause);
    assertThat(run.exitCode()).isEqualTo(128);
    assertThat(ctl("user get new" + ROOT, "").errors()).contains("user name not found");
    succeed("user get kept --user=kept:kept", "");
  }

  private void assertPassword(String user, String password) {
    stock("user get " + user + " --user=" + user, password + "\n");
  }

  private CommandRun ctl(String line, String input) {
    return CommandRun.of(List.of(line.split(" ", -1)), input, CommandRun.longTimeoutsFor(server));
  }

  private void succeed(String line, String input) {
    CommandRun run = ctl(line, input);
    assertThat(run.exitCode()).as(run.errors()).isZero();
  }

  private void stock(String line, String input) {
    Program.Launch launch = Program.command("etcdctl").with(line.split(" ", -1));
    CommandRun.longTimeoutsFor(server).forEach(launch::environment);
    Program.Result result = launch.run(input.getBytes(ISO_8859_1), Duration.ofMinutes(2));
    assertThat(result.exitCode()).as(result.errors()).isZero();
  }
}
