package io.kvorum.suite.packaging;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.Program;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// What `./kvorum test` asks of Maven, and what it says about arguments that it cannot use.
@Tag("packaging")
final class ChosenTestsIT {
  private static ScratchCheckout checkout;

  @BeforeAll
  static void copyTheProject(@TempDir Path directory) {
    checkout = ScratchCheckout.in(directory);
    checkout.succeed(
        """
        add() { mkdir -p "$1/src/test/java/a" && echo "$3" >"$1/src/test/java/a/$2.java"; }
        add e2e/store Scenarios 'class Scenarios { void inherited() {} }'
        add e2e/store ClientIT 'class ClientIT extends Scenarios {}'
        add e2e/checks LinksTest '@Tag("source")'
        add packaging/images LayerTest 'class LayerTest { void own() {} }'
        printf '[always]\\n[1]\\nClientIT\\n[2]\\n' >e2e/slices.txt
        mkdir target
        """);
  }

  @ParameterizedTest
  @ValueSource(strings = {"--integration", "--all", "--soak"})
  void tagThatIsAlsoADirectory_isTheTag(String flag) {
    assertThat(test(flag + " packaging").output())
        .containsPattern("-Dgroups=\\(?packaging")
        .doesNotContain("-pl");
    assertThat(test(flag + " packaging/").output()).contains("-pl packaging/deb,");
  }

  @Test
  void integration_runsTheSliceOfTheCommit_butANamedClassInAnySlice() {
    assertThat(test("--integration").output()).contains("-Dslices=always,2");
    assertThat(test("--integration ClientIT").output())
        .contains("-Dit.test=ClientIT")
        .doesNotContain("slices");
  }

  @Test
  void inheritedMethod_isFound() {
    assertThat(test("ClientIT#inherited").output()).contains("-Dit.test=ClientIT#inherited");
  }

  @ParameterizedTest
  @CsvSource({"e2e/store, --all", "e2e/checks, ./kvorum check"})
  void moduleWithoutUnitTests_buildsNothing_andSaysWhatRunsItsTests(String module, String advice) {
    Program.Result result = test(module);

    assertThat(result.exitCode()).isZero();
    assertThat(result.output()).contains(advice).doesNotContain("-pl");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          e2e/store/src/test/java/a/ClientIT.java | by its simple name: ClientIT
          ClientIT.java                           | by its simple name: ClientIT
          a.ClientIT                              | by its simple name: ClientIT
          ClientIT#missing                        | no test matches
          LayerTest#inherited                     | no test matches
          store                                   | store is a tag
          --integration e2e/stor                  | e2e/store
          --integration nightly                   | --soak
          --integration fuzz                      | --soak fuzz
          --integration e2e/store                 | --all runs those of all slices
          --changed main                          | --changed=main
          --changed HEAD                          | --changed=HEAD
          --changed=nope                          | --changed=REVISION
          --slice                                 | --slice needs
          --slice 3                               | 1 to 2
          """)
  void mistake_fails_andSaysWhatToDo(String arguments, String advice) {
    Program.Result result = test(arguments);

    assertThat(result.exitCode()).isEqualTo(1);
    assertThat(result.errors()).contains(advice);
  }

  /// In place of Maven, the arguments are printed and no test runs.
  private static Program.Result test(String arguments) {
    return checkout.run(
        """
        find_jdk() { :; }; lock_builds() { :; }; get_all_tools() { :; }
        maven() { echo "[main] [ERROR] $*"; }
        run_tests %s
        """
            .formatted(arguments));
  }
}
