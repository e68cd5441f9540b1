package io.kvorum.suite.packaging;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.Program;
import io.kvorum.testkit.ProjectRoot;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A copy of `./kvorum` on a machine that has a JDK, but no Maven, curl, wget or unzip. A directory
/// is the mirror of Maven Central, and its Maven only records its arguments.
@Tag("packaging")
final class LauncherIT {

  private static final String BUILD =
      "PATH=$PWD/bin MVNW_REPOURL=file://$PWD/mirror MAVEN_USER_HOME=$PWD/m2 ./kvorum build";

  @TempDir private Path directory;

  @BeforeEach
  void copyTheLauncherAndFillTheMirror() {
    Program.Result result =
        shell(
            """
            (cd "$ROOT" && tar -c kvorum mvnw .mvn packaging/*.sh packaging/mvnw) | tar -x
            mkdir bin
            cp $(type -P bash basename cat chmod dirname env find flock mkdir mktemp mv) bin
            cp $(type -P readlink rm sha256sum tar touch tr uname) bin
            zip=mirror/$(grep -o 'org/apache/maven/.*zip' .mvn/wrapper/maven-wrapper.properties)
            mkdir -p "${zip%/*}" maven/bin
            printf '%s\\n' '#!/bin/sh' 'echo "$@" >arguments' >maven/bin/mvn
            "$JAVA_HOME/bin/jar" --create --no-manifest --file "$zip" maven
            """);
    assertThat(result.exitCode()).as(result.errors()).isZero();
  }

  @Test
  void build_downloadsMavenWithOnlyTheJdk() {
    Program.Result result =
        shell(
            """
            sum=$(find mirror -name '*.zip' -exec sha256sum {} + | cut -c1-64)
            sed -i "s/Sha256Sum=.*/Sha256Sum=$sum/" .mvn/wrapper/maven-wrapper.properties
            """
                + BUILD);

    assertThat(result.exitCode()).as(result.errors()).isZero();
    assertThat(directory.resolve("arguments")).content().contains("-am package");
  }

  @Test
  void mavenOnThePath_isRunOnlyIfItIsNewEnough() {
    String maven =
        """
        printf '%%s\\n' '#!/bin/sh' 'echo Apache Maven %s' 'echo "$@" >arguments' >bin/mvn
        chmod +x bin/mvn
        """;

    // The launcher turns to the wrapper, whose download has the wrong checksum here.
    assertThat(shell(maven.formatted("3.9.16") + BUILD).errors()).contains("cannot download Maven");
    assertThat(shell(maven.formatted("3.10.0") + BUILD).exitCode()).isZero();
    assertThat(directory.resolve("arguments")).content().contains("-am package");
  }

  @Test
  void mavenWithAnotherChecksum_isNotRun() {
    Program.Result result = shell(BUILD);

    assertThat(result.exitCode()).isOne();
    assertThat(result.errors())
        .contains("Failed to validate Maven distribution SHA-256", "cannot download Maven");
    assertThat(directory.resolve("arguments")).doesNotExist();
  }

  @Test
  void onAMac_thePageThatHelpsIsNamed() {
    Program.Result result = shell("OSTYPE=darwin25 " + BUILD);

    assertThat(result.exitCode()).isOne();
    assertThat(result.errors()).contains("needs Linux", "docs/use/kind.md");
  }

  private Program.Result shell(String script) {
    return Program.command("bash", "-euc", script)
        .environment("ROOT", ProjectRoot.find().toString())
        .environment("JAVA_HOME", System.getProperty("java.home"))
        .in(directory)
        .run(Duration.ofMinutes(2));
  }
}
