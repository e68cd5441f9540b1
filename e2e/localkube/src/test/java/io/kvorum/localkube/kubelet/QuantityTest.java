package io.kvorum.localkube.kubelet;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// A memory request reaches its container in bytes.
final class QuantityTest {

  @ParameterizedTest
  @CsvSource({
    "0, 0",
    "256Mi, 268435456",
    "16Gi, 17179869184",
    "2G, 2000000000",
    "1500m, 2",
    "12e3, 12000"
  })
  void quantity_isRoundedUp(String text, long number) {
    assertThat(Quantity.parse(text)).isEqualTo(number);
  }
}
