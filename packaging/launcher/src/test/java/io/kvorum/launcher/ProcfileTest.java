package io.kvorum.launcher;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// How a Procfile is read, and which ones are rejected.
final class ProcfileTest {

  private static final String COMMAND = "node --name=a --advertise-client-urls http://h:1,http://i";

  @TempDir private Path directory;

  @Test
  void entry_isSelectedByItsNameOrItsMember() throws IOException {
    Procfile procfile =
        read("# comment\n\none: %s\ntwo: %s".formatted(COMMAND, "--name b " + COMMAND));

    assertThat(procfile.select("")).hasSize(2);
    assertThat(procfile.select("one"))
        .isEqualTo(procfile.select("a"))
        .containsExactly(new Procfile.Entry("one", COMMAND, "a", "h:1"));
    assertThatThrownBy(() -> procfile.select("c")).hasMessageEndingWith("it has one two");
  }

  @Test
  void invalidFile_isRejectedWithTheReason() {
    assertThatThrownBy(() -> read("# nothing")).hasMessageEndingWith("has no entries");
    assertThatThrownBy(() -> read("words")).hasMessageContaining("expected 'name: command'");
    assertThatThrownBy(() -> read("one: node")).hasMessageEndingWith("one has no --name");
    assertThatThrownBy(() -> read("one: node --name a")).hasMessageContaining("--advertise-client");
    assertThatThrownBy(() -> read("one: %s\n".formatted(COMMAND).repeat(2)))
        .hasMessageEndingWith("duplicate entry one");
  }

  private Procfile read(String text) throws IOException {
    return Procfile.read(Files.writeString(directory.resolve("Procfile"), text));
  }
}
