package io.kvorum.node.transport.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class GoNumbersTest {

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          a 1.0                                 | a 1
          a{le="1.0E-4"} 4.294967296E9          | a{le="0.0001"} 4.294967296e+09
          a{role="leader",le="1.0"} 2.0         | a{role="leader",le="1"} 2
          a{le="+Inf"} 2.0                      | a{le="+Inf"} 2
          a{role="leader"} 1.0                  | a{role="leader"} 1
          a{file="1.0"} 1.0                     | a{file="1.0"} 1
          a{name="x,le="} 1.0                   | a{name="x,le="} 1
          a{name="x,le=\\"1.0"} 1.0             | a{name="x,le=\\"1.0"} 1
          """)
  void onlyValuesAndBounds_areRewritten(String java, String go) {
    assertThat(GoNumbers.inSamples(java)).isEqualTo(go + "\n");
  }
}
