package io.kvorum.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class ChangelogTest {

  private static final String TEXT =
      """
      # Changelog

      ## 1.3.0

      ### Upgrade steps

      - `--step`: log in with `--mentioned`.

      ### Breaking changes

      - `--gone`, `spec.old`: use `--successor`: it does the same.
      - `--example` is no name without its colon.

      ### Fixes

      - `--fixed`: it no longer hangs.

      ## 1.2.0

      ### Breaking changes

      - `--released`: it is gone.
      """;

  @Test
  void onlyTheStartOfAListedBreak_aboveTheLastRelease_namesIt() {
    Stream<String> breaks =
        Stream.of(
            "--gone",
            "spec.old",
            "--go",
            "old",
            "--step",
            "--mentioned",
            "--successor",
            "--example",
            "--fixed",
            "--released");

    assertThat(breaks.filter(new Changelog(TEXT, "1.2.0")::names))
        .containsExactly("--gone", "spec.old");
  }

  @Test
  void releaseWithoutAHeading_isAnError() {
    assertThatThrownBy(() -> new Changelog(TEXT, "1.2")).hasMessageContaining("'## 1.2'");
  }
}
