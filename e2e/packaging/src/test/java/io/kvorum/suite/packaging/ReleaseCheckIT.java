package io.kvorum.suite.packaging;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.Program;
import io.kvorum.testkit.ProjectRoot;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// What `./kvorum release` checks before it builds, in a Git repository with copies of our files.
@Tag("packaging")
final class ReleaseCheckIT {

  private static final Duration BOUND = Duration.ofMinutes(1);
  private static final String COMMIT =
      "git add . && git -c user.name=T -c user.email=t@example.org commit -qm files";

  @TempDir private Path directory;

  @BeforeEach
  void copyTheProject() throws IOException {
    Program.needs("git");
    Files.createDirectory(directory.resolve("project"));
    shell(
        """
        (cd "$ROOT" && tar -c kvorum pom.xml CHANGELOG.md manifests packaging/*.sh packaging/release) | tar -x
        git init -q
        """
            + COMMIT);
  }

  @Test
  void versionsOfThisProject_agree() {
    Program.Result result = release("--check");

    assertThat(result.exitCode()).as(result.errors()).isZero();
    assertThat(result.output()).contains("can be released");
  }

  @ParameterizedTest
  @CsvSource({
    "manifests/charts/kvorum/Chart.yaml, ^version:",
    "manifests/charts/kvorum/Chart.yaml, kvorum.store:",
    "manifests/charts/kvorum-cluster/Chart.yaml, ^appVersion:",
    "manifests/operator.yaml, kvorum.operator:",
    "manifests/samples/production-values.yaml, ^ *version:",
    "manifests/charts/kvorum/files/crds/storeclusters.kvorum.io.yaml, default: [0-9]*[.]",
    "CHANGELOG.md, ^##"
  })
  void anotherVersion_isNamedWithItsFile(String file, String line) {
    shell("sed -i '/%s/s/[0-9][0-9]*\\./99./' %s && %s".formatted(line, file, COMMIT));

    assertRejected(release(), "these lines have another", file + ":", "99.");
  }

  @Test
  void uncommittedFile_isNamed() {
    shell("touch forgotten");

    assertRejected(release(), "not committed", "forgotten");
  }

  @ParameterizedTest
  @CsvSource({
    "--push oci://example.org/kvorum, takes a registry and a prefix",
    "--push --insecure, takes a registry and a prefix",
    "--no-build, need --push",
    "--no-build --push example.org:5000/kvorum, is not a complete release"
  })
  void wrongPush_isRejected(String arguments, String message) {
    assertRejected(release(arguments.split(" ", -1)), message);
  }

  private void assertRejected(Program.Result result, String... words) {
    assertThat(result.exitCode()).isOne();
    assertThat(result.errors()).contains(words);
    assertThat(directory.resolve("project/target")).doesNotExist();
  }

  private Program.Result release(String... arguments) {
    Path project = directory.resolve("project");
    return Program.command(project.resolve("kvorum").toString(), "release")
        .with(arguments)
        .in(project)
        .run(BOUND);
  }

  private void shell(String script) {
    Program.Result result =
        Program.command("bash", "-ec", script)
            .environment("ROOT", ProjectRoot.find().toString())
            .environment("GIT_CONFIG_GLOBAL", "/dev/null")
            .in(directory.resolve("project"))
            .run(BOUND);
    assertThat(result.exitCode()).as(result.errors()).isZero();
  }
}
