package io.kvorum.node.ctl.v3;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.client.cluster.ReportedIncompatibility;
import io.kvorum.node.ctl.v3.Incompatibilities.Reply;
import java.util.List;
import org.junit.jupiter.api.Test;

final class IncompatibilitiesTest {

  @Test
  void eachPair_isNamedOnce_withTheVersionsThatAreKnown() {
    List<Reply> replies =
        List.of(
            new Reply("a", "0.1.0", List.of()),
            new Reply("b", "0.2.0", List.of(report("c", "0.3.0"))),
            new Reply(
                "c",
                "0.3.0",
                List.of(report("a", "unknown"), report("b", "0.2.0"), report("d", "unknown"))));

    assertThat(Incompatibilities.describe(replies).lines().filter(line -> line.contains("why")))
        .containsExactly(
            "member b (version 0.2.0) cannot work with member c (version 0.3.0): why",
            "member c (version 0.3.0) cannot work with member a (version 0.1.0): why",
            "member c (version 0.3.0) cannot work with member d (version unknown): why");
  }

  @Test
  void differentVersionsAlone_areNotMentioned() {
    assertThat(
            Incompatibilities.describe(
                List.of(new Reply("a", "0.1.0", List.of()), new Reply("b", "0.2.0", List.of()))))
        .isEmpty();
  }

  private static ReportedIncompatibility report(String id, String version) {
    return new ReportedIncompatibility(id, version, "why");
  }
}
