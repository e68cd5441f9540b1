package io.kvorum.checks;

import static io.kvorum.checks.MavenModule.read;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.ProjectRoot;
import io.kvorum.testkit.Releases;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// The page of stored formats has the code's numbers, and the data of releases stays as it was
/// written.
@Tag("source")
final class StoredFormatsTest {

  private static final Path ROOT = ProjectRoot.find();
  private static final Path RELEASES = ROOT.resolve("e2e/releases");
  private static final Pattern ROW = Pattern.compile("(?m)^\\|.* \\| (\\d+) \\| `([\\w.]+)` \\|");
  private static final Pattern CONSTANT =
      Pattern.compile("\\b(?:int|byte|long) (FORMAT|FORMAT_VERSION|VERSION) =\\s+(\\d+)");

  @Test
  void page_hasEveryFormatWithItsNumber() {
    List<String> listed =
        ROW.matcher(read(ROOT.resolve("docs/develop/stored-formats.md")))
            .results()
            .map(row -> row.group(2) + " = " + row.group(1))
            .toList();
    List<String> declared =
        MavenModule.all().stream()
            .flatMap(module -> module.sources().stream())
            .filter(source -> source.toString().contains("/src/main/"))
            .flatMap(StoredFormatsTest::constants)
            .toList();

    assertThat(listed).isNotEmpty().isSubsetOf(declared);
    assertThat(declared).filteredOn(each -> each.contains(".FORMAT")).isSubsetOf(listed);
  }

  /// Data that today's code has written would always open.
  @Test
  void filesOfEveryRelease_haveTheirChecksums() throws Exception {
    var found = new ArrayList<String>();
    for (Path release : Releases.kept()) {
      try (Stream<Path> files = Files.list(release)) {
        for (Path file : files.toList()) {
          byte[] hash = MessageDigest.getInstance("SHA-256").digest(Files.readAllBytes(file));
          found.add(HexFormat.of().formatHex(hash) + "  " + RELEASES.relativize(file));
        }
      }
    }

    assertThat(found)
        .as("never make the files of a release again; make today's code read them")
        .containsExactlyInAnyOrderElementsOf(Files.readAllLines(RELEASES.resolve("SHA256SUMS")));
  }

  private static Stream<String> constants(Path source) {
    String type = source.getFileName().toString().replace(".java", "");
    return CONSTANT
        .matcher(read(source))
        .results()
        .map(found -> "%s.%s = %s".formatted(type, found.group(1), found.group(2)));
  }
}
