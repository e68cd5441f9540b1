package io.kvorum.suite.members;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.EtcdServer;
import io.kvorum.testkit.Program;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/// What `kvorum ctl` shows on a terminal.
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("tools")
final class CtlTerminalIT {

  private static final Duration BOUND = Duration.ofMinutes(2);

  @AutoClose private EtcdServer server;

  @BeforeAll
  void start(@TempDir Path directory) {
    server = new EtcdServer(directory);
  }

  @Test
  void terminal_getsEscapesAsText_andAPipeGetsTheBytes() {
    // The value has ESC, CR, CSI, a right-to-left override, a byte that is not UTF-8, and an é.
    String script =
        """
        key=$(printf 'odd\\n\\033')
        printf '\\033[2J\\r\\302\\233\\342\\200\\256\\377\\303\\251\\ttwo\\nlines' | etcdctl put "$key"
        etcdctl role add "$key" >/dev/null
        ctl get odd --prefix </dev/null
        ctl role list
        [ "$(ctl get odd --prefix)" = "$(etcdctl get odd --prefix)" ] && echo same
        ctl lock colours -- printf '\\033[0m'
        """;

    assertThat(onATerminal(script).run(BOUND).output().split("\r\n", -1))
        .containsExactly(
            "OK",
            "odd\\x0a\\x1b",
            "\\x1b[2J\\x0d\\u009b\\u202e\\xffé\ttwo",
            "lines",
            "odd\\x0a\\x1b",
            "same",
            "\033[0m");
  }

  @Test
  void typedPassword_isHidden_alsoIfTheOutputIsPiped() {
    try (Program terminal = onATerminal("ctl user add typist | cat; stty -a").start()) {
      for (String question : List.of("Password of typist: ", "again for confirmation: ")) {
        terminal.awaitWhileAlive(question, BOUND, () -> terminal.output().contains(question));
        terminal.write("hunter2\n".getBytes(UTF_8));
      }

      assertThat(terminal.awaitExit(BOUND)).isZero();
      assertThat(terminal.output())
          .contains("User typist created", " echo ")
          .doesNotContain("hunter2");
    }
  }

  @Test
  void interruptAtThePrompt_bringsTheEchoBack() {
    try (Program terminal = onATerminal("trap : INT; ctl user add nobody; stty -a").start()) {
      terminal.awaitWhileAlive("the prompt", BOUND, () -> terminal.output().contains("nobody: "));
      terminal.write("\003".getBytes(UTF_8));

      assertThat(terminal.awaitExit(BOUND)).isZero();
      assertThat(terminal.output()).contains(" echo ");
    }
  }

  private Program.Launch onATerminal(String script) {
    return Program.command(
            "script", "-qec", "ctl() { \"$KVORUM\" ctl \"$@\"; }\n" + script, "/dev/null")
        .withLongTimeouts()
        .environment("SHELL", "/bin/sh")
        .environment("KVORUM", Program.kvorum().words().getFirst())
        .environment("KVORUM_BUILD", "skip")
        .environment("ETCDCTL_ENDPOINTS", server.endpoint());
  }
}
