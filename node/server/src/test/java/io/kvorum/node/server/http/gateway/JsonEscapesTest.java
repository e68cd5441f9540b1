package io.kvorum.node.server.http.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.net.json.JsonObjects;
import org.junit.jupiter.api.Test;

/// The gateway's messages are escaped by [JsonText], and the other pages by Jackson.
final class JsonEscapesTest {
  @Test
  void everyCharacter_isEscapedAlike() {
    var all = new StringBuilder();
    for (int each = 0; each <= Character.MAX_VALUE; each++) {
      all.append((char) each);
    }
    String text = all.toString();

    assertThat(JsonObjects.write(json -> json.writeStringField("text", text)))
        .isEqualTo("{\"text\":" + JsonText.quote(text) + "}");
  }
}
