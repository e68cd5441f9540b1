package io.kvorum.checks;

import static io.kvorum.checks.MavenModule.read;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.Slices;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// A test that is renamed leaves its slice, and would then lengthen every gate.
@Tag("source")
final class SliceListTest {
  private static final Pattern SUPERCLASS = Pattern.compile("(?m)^final class \\w+ extends (\\w+)");

  private final List<Path> sources =
      MavenModule.all().stream().flatMap(module -> module.sources().stream()).toList();

  @Test
  void everyListedTest_exists() {
    assertThat(Slices.read().byTest().keySet())
        .isNotEmpty()
        .filteredOn(test -> !exists(test.split("#", -1)))
        .as("the lines of e2e/slices.txt that name no test")
        .isEmpty();
  }

  private boolean exists(String[] name) {
    return name.length == 1 ? has(name[0], "class " + name[0]) : has(name[0], " " + name[1] + "(");
  }

  private boolean has(String type, String declaration) {
    return sources.stream()
        .filter(file -> file.endsWith(type + ".java"))
        .map(file -> read(file))
        .anyMatch(text -> {
          Matcher parent = SUPERCLASS.matcher(text);
          return text.contains(declaration) || (parent.find() && has(parent.group(1), declaration));
        });
  }
}
