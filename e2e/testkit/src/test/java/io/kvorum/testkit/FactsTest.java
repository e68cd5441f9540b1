package io.kvorum.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

final class FactsTest {

  private static List<String> breaks(String named) {
    var old = new Facts();
    var today = new Facts();
    for (Facts both : List.of(old, today)) {
      both.add("there", "commands", "get");
      both.add("a flag", "commands", "get", "--kept");
    }
    today.add("short for -k", "commands", "get", "--kept");
    today.add("a flag", "commands", "get", "--new");
    old.add("default 1", "commands", "get", "--changed");
    today.add("default 2", "commands", "get", "--changed");
    old.add("a flag", "commands", "get", "--removed");
    old.add("there", "commands", "put");
    old.add("a flag", "commands", "put", "--lease");
    String changelog = "### Breaking changes\n- %s: why.\n## 1.0.0\n".formatted(named);
    return old.breaksIn(today, new Changelog(changelog, "1.0.0"));
  }

  @Test
  void lostFact_isOneBreak_andANewFactIsNone() {
    assertThat(breaks(""))
        .containsExactly(
            "commands, get: `--changed` was [default 1], and is [default 2]",
            "commands, get: `--removed` was [a flag], and is gone",
            "commands: `put` was [there], and is gone");
  }

  @Test
  void changelog_excusesWhatItNames_butNotThePartsOfWhatIsStillThere() {
    assertThat(breaks("`get`, `put`, `--changed`"))
        .containsExactly("commands, get: `--removed` was [a flag], and is gone");
  }
}
