package io.kvorum.suite.docs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// How the tests of the manual read a page, and which output they accept.
final class PageTest {

  private static final String GUIDE =
      """
      # Guide

      ```yaml
      # cluster.yaml
      spec: {}
      ```

      ## Apply it

      1. In a list:

         ```console
         $ kubectl apply \\
           -f cluster.yaml    # it's short
         created

         $ cat <<'EOF'
         $ it's no command
         EOF
         $ echo '{"a":
           1}' <<<word
         ```

      ```sh
      $ not run
      ```

      ```yaml
      # a fragment of cluster.yaml
      ```
      """;

  private final Page page = Page.parse("guide.md", GUIDE);

  @Test
  void consoleBlocks_haveCommands_withTheirLinesAndOutput() {
    assertThat(page.commands())
        .containsExactly(
            new Command(
                "guide.md:13",
                "kubectl apply \\\n  -f cluster.yaml    # it's short",
                List.of("created")),
            new Command("guide.md:17", "cat <<'EOF'\n$ it's no command\nEOF", List.of()),
            new Command("guide.md:20", "echo '{\"a\":\n  1}' <<<word", List.of()));
    assertThat(page.blockUnder("Apply it").script()).doesNotContain("created");
  }

  @Test
  void onlyANamedBlock_isAFile() {
    assertThat(page.blocks().stream().flatMap(block -> block.fileName().stream()))
        .containsExactly("cluster.yaml");
    assertThat(page.blockUnder("Guide").text()).isEqualTo("# cluster.yaml\nspec: {}\n");
  }

  @Test
  void diffBlock_editsTheOnePlaceThatHasItsLines() {
    Page.Block block =
        Page.parse(
                "guide.md",
                "> [!WARNING]\n> Care.\n```diff\n@@ a.yaml @@\n a\n-b\n+c\n@@ b.yaml @@\n-d\n```")
            .blocks()
            .getFirst();
    Edit edit = block.edits().getFirst();

    assertThat(block.warnings()).contains("Care.");
    assertThat(block.edits()).extracting(Edit::file).containsExactly("a.yaml", "b.yaml");
    assertThat(edit.applyTo("b\na\nb\n")).isEqualTo("b\na\nc\n");
    assertThatThrownBy(() -> edit.applyTo("a\n b\n")).hasMessageContaining("guide.md:4");
    assertThatThrownBy(() -> edit.applyTo("a\nb\na\nb\n")).hasMessageContaining("once");
  }

  @ParameterizedTest
  @CsvSource({
    "```console|ls|```, guide.md:2: output without a command",
    "```console|$ cat <<EOF|```, guide.md:2: the command does not end",
    "text|```console|$ ls, guide.md:2: the block does not end"
  })
  void malformedPage_isRejectedWithItsLine(String lines, String message) {
    assertThatThrownBy(() -> Page.parse("guide.md", lines.replace('|', '\n')).commands())
        .hasMessageContaining(message);
  }

  @ParameterizedTest
  @CsvSource({
    "'', anything|at all, true",
    "a   b|c, a b||  c, true",
    "a b, a, false",
    "a, a b, false",
    "a, a|b, false",
    "a|b, a, false",
    "a, '', false",
    "a.c, abc, false",
    "demo-1 Ready 5s, demo-2 Ready <none>, true",
    "demo-1 Ready 5s, demo-1 Failed 5s, false",
    "demo-1 Ready 5s, demo-1 Ready, false",
    "voters 3, voters 2, false",
    "a|...|d, a|b|c|d, true",
    "a|...|d, a|d, true",
    "...|a|b, a|a|b, true",
    "a|...|d, a|d|e, false",
    "b|..., a|b, false",
    "id=… ok, id=x y ok, true",
    "id=… ok, id=x, false"
  })
  void output_isComparedWordByWord(String shown, String printed, boolean matches) {
    var command = new Command("guide.md:1", "ls", shown.replace('|', '\n').lines().toList());

    assertThat(command.shows(printed.replace('|', '\n'))).isEqualTo(matches);
  }

  @Test
  void exactComparison_includesNumbers() {
    var command = new Command("guide.md:1", "ls", List.of("revision 12 of …"));

    assertThat(command.showsExactly("revision 12 of 7")).isTrue();
    assertThat(command.showsExactly("revision 13 of 7")).isFalse();
  }
}
