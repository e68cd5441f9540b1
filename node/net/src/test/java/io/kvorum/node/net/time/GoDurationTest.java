package io.kvorum.node.net.time;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// The syntax and the range of Go's durations.
final class GoDurationTest {

  @ParameterizedTest
  @CsvSource({
    "5s,5000000000",
    "300ms,300000000",
    "1m30s,90000000000",
    "1.5h,5400000000000",
    "+.5s,500000000",
    "1.s,1000000000",
    "3µs7ns,3007",
    "0,0",
    "-0,0",
    "-2us,-2000"
  })
  void durations_areRead(String text, long nanos) {
    assertThat(GoDuration.parse(text).toNanos()).isEqualTo(nanos);
    assertThat(GoDuration.parseSaturating(text).toNanos()).isEqualTo(nanos);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "5", "s", "-", "1d", "1S", "1s ", "1m-2s", ".s"})
  void otherTexts_areRejected(String text) {
    assertThatIllegalArgumentException().isThrownBy(() -> GoDuration.parse(text));
    assertThatIllegalArgumentException().isThrownBy(() -> GoDuration.parseSaturating(text));
  }

  @ParameterizedTest
  @ValueSource(strings = {"9999999h", "2562047h2562047h", "99999999999999999999ns"})
  void moreThan292Years_isRejectedOrSaturates(String text) {
    assertThatIllegalArgumentException().isThrownBy(() -> GoDuration.parse(text));
    assertThat(GoDuration.parseSaturating(text).toNanos()).isEqualTo(Long.MAX_VALUE);
    assertThat(GoDuration.parseSaturating("-" + text).toNanos()).isEqualTo(-Long.MAX_VALUE);
  }
}
