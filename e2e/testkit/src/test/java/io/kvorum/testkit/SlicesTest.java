package io.kvorum.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class SlicesTest {
  private static final List<String> FILE =
      List.of("# A comment", "[always]", "AIT#main", "", "[1] drains", "AIT", "[2]", "BIT#long");

  @ParameterizedTest
  @CsvSource({
    "AIT, main, always",
    "AIT, other, 1",
    "BIT, long, 2",
    "BIT, other, always",
    "NewIT, any, always"
  })
  void everyTest_isInExactlyOneSlice(String type, String method, String expected) {
    Slices slices = Slices.parse(FILE);

    assertThat(
            Stream.of("always", "1", "2")
                .filter(slice -> slices.includes(Set.of(slice), type, method)))
        .containsExactly(expected);
  }

  /// The launcher counts the headings, so a gap would leave the last slice without its turn.
  @ParameterizedTest
  @CsvSource({
    "[4], slice 3 must come next",
    "[2], slice 3 must come next",
    "AIT, listed twice",
    "AIT BIT, Class#method",
    "[three], [NUMBER]"
  })
  void wrongLine_isNamed(String line, String reason) {
    List<String> lines = Stream.concat(FILE.stream(), Stream.of(line)).toList();

    assertThatThrownBy(() -> Slices.parse(lines)).hasMessageContainingAll(line, reason);
  }
}
