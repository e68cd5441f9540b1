package io.kvorum.plugin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Which program `ctl` runs.
final class CtlProgramsTest {
  private static final List<String> GET = List.of("get", "diff");
  private static final List<String> DIFF = List.of("--debug", "diff", "--from", "2");

  @TempDir private Path directory;

  @Test
  void ownCtl_comesBeforeEtcdctl() throws IOException {
    String etcdctl = install("first/etcdctl");
    assertThat(programs().command(GET)).containsExactly(etcdctl);

    String packaged = install("second/kvorum");
    assertThat(programs().command(DIFF)).containsExactly(packaged, "ctl");

    String portable = install("second/kvorum-ctl");
    assertThat(programs().command(DIFF)).containsExactly(portable);

    String checkout = install("root/kvorum");
    assertThat(programs().command(DIFF)).containsExactly(checkout, "ctl");
  }

  @Test
  void diff_withOnlyEtcdctl_saysWhatToUse() throws IOException {
    install("first/etcdctl");

    assertThatThrownBy(() -> programs().command(DIFF))
        .hasMessageContainingAll("kvorum-ctl", "kubectl kvorum console");
  }

  @Test
  void noProgram_saysWhatToInstall() {
    assertThatThrownBy(() -> programs().command(GET))
        .hasMessageContainingAll("install etcdctl", "kvorum-ctl", "--program");
  }

  private CtlPrograms programs() {
    return new CtlPrograms(
        directory + "/root", List.of(directory + "/first", directory + "/second"));
  }

  private String install(String name) throws IOException {
    Path file = directory.resolve(name);
    Files.createDirectories(file.resolveSibling(""));
    Files.createFile(file);
    return Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwx------"))
        .toString();
  }
}
