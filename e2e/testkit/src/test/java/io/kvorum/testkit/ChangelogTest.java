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

      ```sh
      echo `--fenced`
      ```

      - `--gone` and `spec.old` are removed, and so is --bare. Run `ctl get --example`.

      ## 1.2.0

      - `--released` is new.
      """;

  @Test
  void onlyAWholeSpanAboveTheLastRelease_namesABreak() {
    Stream<String> breaks =
        Stream.of(
            "--gone", "spec.old", "--go", "old", "--bare", "--example", "--fenced", "--released");

    assertThat(breaks.filter(new Changelog(TEXT, "1.2.0")::names))
        .containsExactly("--gone", "spec.old");
  }

  @Test
  void releaseWithoutAHeading_isAnError() {
    assertThatThrownBy(() -> new Changelog(TEXT, "1.2")).hasMessageContaining("'## 1.2'");
  }
}
