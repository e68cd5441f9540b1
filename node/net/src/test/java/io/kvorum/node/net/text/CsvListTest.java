package io.kvorum.node.net.text;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class CsvListTest {

  @ParameterizedTest
  @ValueSource(
      strings = {"a,b", "\"a\",\"b\"", " a , \"b\" ", "a,\"b\"\r\n", "a,b\r", "a,\nb\n", "a,,b,"})
  void items_mayHaveQuotesAndBlanks(String text) {
    assertThat(CsvList.parse(text)).containsExactly("a", "b");
  }

  @Test
  void quotes_protectCommasAndQuotes() {
    assertThat(CsvList.parse("\"a,b\",\"c\"\"d\",\"\"")).containsExactly("a,b", "c\"d");
  }

  @ParameterizedTest
  @ValueSource(strings = {"\"a", "a\"", "\"a\"b", "a,\"b"})
  void misplacedQuote_isRejected(String text) {
    assertThatThrownBy(() -> CsvList.parse(text)).hasMessageContaining("quotes");
  }
}
