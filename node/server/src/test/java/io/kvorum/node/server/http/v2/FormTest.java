package io.kvorum.node.server.http.v2;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

final class FormTest {

  private static Form form(String body, String query) throws Form.MalformedFormException {
    return new Form(body.getBytes(StandardCharsets.UTF_8), query);
  }

  @Test
  void escapedBytes_countWhatGrows() throws Exception {
    assertThat(form("a=xy&b=%01%ff<", "c=%E2%82%AC").escapedBytes()).isEqualTo(2 + 18 + 3);
  }

  @Test
  void firstValueCounts_andTheBodyComesBeforeTheQuery() throws Exception {
    Form form = form("a=1&&a=2&b=x+%C3%A9&empty", "a=3&c=4");
    assertThat(form.first("a")).isEqualTo("1");
    assertThat(form.first("b")).isEqualTo("x é");
    assertThat(form.first("c")).isEqualTo("4");
    assertThat(form.first("empty")).isEmpty();
    assertThat(form.has("d")).isFalse();
  }

  @Test
  void repeatedField_mustBeWellFormedToo() {
    assertThatThrownBy(() -> form("a=1&a=%zz", "")).hasMessage("invalid URL escape \"%zz\"");
  }

  @Test
  void tooManyFields_areRejected() throws Exception {
    String most = "a=b&".repeat(Form.MAX_FIELDS - 1) + "last=1";
    assertThat(form(most, "").first("last")).isEqualTo("1");
    assertThatThrownBy(() -> form(most + "&c=d", "")).hasMessage("more than 10000 fields");
  }
}
