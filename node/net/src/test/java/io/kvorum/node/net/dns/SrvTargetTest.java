package io.kvorum.node.net.dns;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.testkit.Seeds;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/// What a record says, and in which order clients try.
final class SrvTargetTest {

  @Test
  void aRecord_isReadWithoutTheDot() {
    assertThat(SrvTarget.parse("0 5 2380 infra0.example.com."))
        .isEqualTo(new SrvTarget(0, 5, 2380, "infra0.example.com"));
    assertThatThrownBy(() -> SrvTarget.parse("10.0.0.1")).hasMessage("no SRV record: 10.0.0.1");
  }

  @Test
  void lowPrioritiesComeFirst_andEveryTargetOnce() {
    List<SrvTarget> targets =
        List.of(
            new SrvTarget(2, 0, 1, "last"),
            new SrvTarget(1, 10, 1, "heavy"),
            new SrvTarget(1, 0, 1, "light"),
            new SrvTarget(1, 0, 1, "light"));
    Seeds.forEach(
        100,
        random -> {
          List<SrvTarget> order = SrvTarget.shuffled(targets, random);
          assertThat(order).containsExactlyInAnyOrderElementsOf(targets);
          assertThat(order.getLast().host()).isEqualTo("last");
        });
  }

  @Test
  void heavyTargets_comeFirstMoreOften() {
    List<SrvTarget> targets =
        List.of(new SrvTarget(0, 9, 1, "heavy"), new SrvTarget(0, 0, 1, "light"));
    var random = new SplittableRandom(1);
    int heavy = 0;
    for (int i = 0; i < 1_000; i++) {
      if (SrvTarget.shuffled(targets, random).getFirst().host().equals("heavy")) {
        heavy++;
      }
    }
    assertThat(heavy).isBetween(850, 980);
  }
}
