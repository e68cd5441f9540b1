package io.kvorum.suite.packaging;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// What `./kvorum test --changed` chooses, with the project's real POMs.
@Tag("packaging")
final class ChangedModulesIT {
  private ScratchCheckout checkout;

  @BeforeEach
  void copyTheProject(@TempDir Path directory) {
    checkout = ScratchCheckout.in(directory);
  }

  @Test
  void noChange_touchesNothing() {
    assertThat(checkout.succeed("touched_modules main")).isEmpty();
  }

  @Test
  void planner_touchesWhatRunsTheOperator_butNotTheStore() {
    assertThat(touchedBy("operator/src/main/java/Planner.java"))
        .contains("operator", "operator/plugin", "e2e/kubernetes", "e2e/guides", "e2e/packaging")
        .doesNotContain("e2e/store", "node/server", "operator/console", "crds");
  }

  @Test
  void raft_touchesWhatRunsAMember() {
    assertThat(touchedBy("node/core/src/main/java/Raft.java"))
        .contains("node/core", "node/sim", "node/server", "node/ctl", "e2e/store", "e2e/kubernetes")
        .doesNotContain("crds", "node/net");
  }

  @Test
  void test_touchesOnlyItsInnermostModule() {
    assertThat(touchedBy("operator/plugin/src/test/java/PlanTest.java"))
        .containsExactly("operator/plugin");
  }

  @Test
  void fileOfNoModule_touchesAll() {
    assertThat(touchedBy("packaging/programs.sh"))
        .containsExactlyInAnyOrderElementsOf(checkout.succeed("all_modules").lines().toList());
  }

  @Test
  void page_touchesTheModulesThatNameIt() {
    checkout.succeed(
        """
        mkdir -p crds/src/test && echo '"docs/run/resources.md"' >crds/src/test/PageTest.java
        git add -A && git -c user.name=test -c user.email=test@example.org commit -qm second
        """);

    assertThat(touchedBy("docs/run/resources.md")).containsExactly("crds");
  }

  private List<String> touchedBy(String file) {
    String edit = "mkdir -p $(dirname %1$s); echo >>%1$s".formatted(file);
    return checkout.succeed(edit + "; touched_modules main").lines().toList();
  }
}
