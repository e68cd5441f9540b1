package io.kvorum.node.transport.logging;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.ProjectRoot;
import java.io.IOException;
import java.nio.file.Files;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class ProtectionTest {
  @Test
  void page_listsExactlyTheReasons() throws IOException {
    String page = Files.readString(ProjectRoot.find().resolve("docs/run/limits.md"));

    assertThat(
            Pattern.compile("\n\\| `(\\w+)` \\|").matcher(page).results().map(row -> row.group(1)))
        .hasSameElementsAs(Stream.of(Protection.values()).map(Protection::label).toList());
  }
}
