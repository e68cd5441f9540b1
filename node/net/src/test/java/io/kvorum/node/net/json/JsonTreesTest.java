package io.kvorum.node.net.json;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.List;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.Test;

final class JsonTreesTest {
  @Test
  void compactText_isWrittenAsItWasRead() {
    String text =
        """
        {"z":[18446744073709551615,-1,2.0,0.001,true,null,{},[]],"a":"<é>\\"\\n\\u001f"}\
        """;

    assertThat(JsonTrees.write(JsonTrees.parse(text))).isEqualTo(text);
  }

  @Test
  void byteOrderMark_isIgnored() {
    assertThat(JsonTrees.write(JsonTrees.parse("\uFEFF{}"))).isEqualTo("{}");
  }

  @Test
  void anythingButOneObject_isRejected() {
    for (String text :
        List.of("", "null", "[]", "{", "{\"a\":", "{a:1}", "{}{}", "{}x", "[".repeat(100_000))) {
      assertThatIllegalArgumentException().isThrownBy(() -> JsonTrees.parseObject(text));
    }
  }

  @Test
  void missingOrMistypedField_isRejected() {
    JsonNode json =
        JsonTrees.parse(
            """
            {"null":null,"fraction":1.5,"unsigned":9223372036854775808,"mixed":["a",{}]}
            """);
    List<BiConsumer<JsonNode, String>> accessors =
        List.of(
            JsonTrees::text,
            JsonTrees::number,
            JsonTrees::bool,
            JsonTrees::object,
            JsonTrees::objects,
            JsonTrees::texts);

    for (String name : List.of("missing", "null", "fraction", "unsigned", "mixed")) {
      for (BiConsumer<JsonNode, String> accessor : accessors) {
        assertThatIllegalArgumentException()
            .isThrownBy(() -> accessor.accept(json, name))
            .withMessageContaining(name);
      }
    }
  }
}
