package io.kvorum.suite.docs;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.ProjectRoot;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// The code blocks of a page of the manual.
///
/// @param path from the project's root
public record Page(String path, List<Block> blocks) {

  private static final String FENCE = "```";
  private static final Pattern FILE_NAME =
      Pattern.compile("(?:#|//) ([\\w-]+\\.(?:yaml|go|java|py|js))");

  /// A fenced block, without its fences and their indentation.
  ///
  /// @param line the number of its first line in the page
  /// @param heading the nearest one above it
  /// @param warnings the text of all the page's warning boxes above it
  public record Block(
      String path, int line, String heading, String warnings, String language, List<String> lines) {

    public String text() {
      return String.join("\n", lines) + "\n";
    }

    /// The name of a block whose first line is a comment such as `# NAME.yaml` or `// NAME.go`.
    public Optional<String> fileName() {
      Matcher name = FILE_NAME.matcher(lines.isEmpty() ? "" : lines.getFirst());
      return name.matches() ? Optional.of(name.group(1)) : Optional.empty();
    }

    /// The commands of a `console` block. Other blocks have none.
    public List<Command> commands() {
      return language.equals("console") ? Command.parse(path, line, lines) : List.of();
    }

    /// The hunks of a `diff` block. Other blocks have none.
    public List<Edit> edits() {
      return language.equals("diff") ? Edit.parse(path, line, lines) : List.of();
    }

    /// What a reader types: the text, without the prompts and the output of a `console` block.
    public String script() {
      return language.equals("console")
          ? commands().stream().map(Command::text).collect(Collectors.joining("\n", "", "\n"))
          : text();
    }
  }

  public static Page read(String path) {
    try {
      return parse(path, Files.readString(ProjectRoot.find().resolve(path)));
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read " + path, e);
    }
  }

  static Page parse(String path, String markdown) {
    List<String> lines = markdown.lines().toList();
    var blocks = new ArrayList<Block>();
    String heading = "";
    var warnings = new StringBuilder();
    int opening = -1;
    for (int at = 0; at < lines.size(); at++) {
      String line = lines.get(at);
      if (opening >= 0 && line.strip().equals(FENCE)) {
        List<String> fenced =
            String.join("\n", lines.subList(opening, at)).stripIndent().lines().toList();
        String language = fenced.getFirst().strip().substring(FENCE.length());
        blocks.add(
            new Block(
                path,
                opening + 2,
                heading,
                warnings.toString(),
                language,
                fenced.subList(1, fenced.size())));
        opening = -1;
      } else if (opening < 0 && line.strip().startsWith(FENCE)) {
        opening = at;
      } else if (opening < 0 && line.startsWith("#")) {
        heading = line.replaceFirst("#+ ", "");
      } else if (opening < 0 && line.startsWith("> ")) {
        warnings.append(line).append('\n');
      }
    }
    assertThat(opening).as("%s:%d: the block does not end", path, opening + 1).isNegative();
    return new Page(path, List.copyOf(blocks));
  }

  /// The commands of all `console` blocks.
  public List<Command> commands() {
    return blocks.stream().flatMap(block -> block.commands().stream()).toList();
  }

  /// The first block under a heading.
  public Block blockUnder(String heading) {
    return blocks.stream()
        .filter(block -> block.heading().equals(heading))
        .findFirst()
        .orElseThrow(() -> new AssertionError(path + " has no block under \"" + heading + "\""));
  }
}
