package io.kvorum.suite.docs;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.suite.console.BrowserTests;
import io.kvorum.testkit.Program;
import io.kvorum.testkit.ProjectRoot;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// The site that `./kvorum docs` builds.
@Tag("tools")
final class SiteIT {

  private static final Path ROOT = ProjectRoot.find();
  private static final Path SITE = ROOT.resolve("target/docs");
  private static final Pattern COPIED = Pattern.compile(" data-copy=\"([^\"]*)\"");

  @BeforeAll
  static void buildTheSite() {
    Program.Result result =
        Program.command(ROOT.resolve("kvorum").toString(), "docs").run(Duration.ofMinutes(10));
    assertThat(result.exitCode()).as(result.errors()).isZero();
  }

  /// The site and the tests of the guides each have a parser for `console` blocks.
  @Test
  void consoleBlocks_offerTheCommandsThatTheTestsRun() throws IOException {
    var copied = new ArrayList<String>();
    for (Path page : files(SITE, ".html")) {
      COPIED.matcher(Files.readString(page)).results().forEach(it -> copied.add(it.group(1)));
    }
    List<String> scripts =
        files(ROOT.resolve("docs"), ".md").stream()
            .flatMap(page -> Page.read(ROOT.relativize(page).toString()).blocks().stream())
            .filter(block -> block.language().equals("console"))
            .map(block -> escaped(block.script().strip()))
            .toList();

    assertThat(scripts).isNotEmpty().isSubsetOf(copied);
  }

  @Test
  void inABrowser_commandsAreCopiedAndTablesFit() {
    BrowserTests.run("site", Map.of());
  }

  private static String escaped(String text) {
    return text.replace("&", "&amp;")
        .replace("<", "&lt;")
        .replace(">", "&gt;")
        .replace("\"", "&quot;")
        .replace("'", "&#x27;");
  }

  private static List<Path> files(Path directory, String ending) throws IOException {
    try (Stream<Path> files = Files.walk(directory)) {
      return files.filter(file -> file.toString().endsWith(ending)).toList();
    }
  }
}
