package io.kvorum.node.net.text;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class PasswordTextTest {

  @ParameterizedTest
  @ValueSource(strings = {"", "\n", "\r\n", "\r", "\n\n", "\r\n\r\n"})
  void lineBreaksAtTheEnd_areDropped_andNothingElse(String end) {
    assertThat(PasswordText.of((" \"pä ss\" " + end).getBytes(UTF_8))).isEqualTo(" \"pä ss\" ");
  }

  @Test
  void otherEncodings_areRejectedWithTheCause() {
    assertThatThrownBy(() -> PasswordText.of("päss".getBytes(ISO_8859_1)))
        .hasMessageContaining("not UTF-8");
    assertThatThrownBy(() -> PasswordText.of("pass".getBytes(UTF_16)))
        .hasMessageContaining("not UTF-8");
    assertThatThrownBy(() -> PasswordText.of("\uFEFFpass".getBytes(UTF_8)))
        .hasMessageContaining("byte order mark");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "\n", "\r\n"})
  void fileWithoutAPassword_isRejected(String text, @TempDir Path directory) throws IOException {
    Path file = Files.writeString(directory.resolve("password"), text);

    assertThatThrownBy(() -> PasswordText.read(file)).hasMessage("the password is empty");
  }
}
