package io.kvorum.plugin;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.datatype.jsr310.JavaTimeModule;
import io.fabric8.kubernetes.client.utils.Serialization;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/// The `-o` flag, and table formatting.
final class OutputOption {

  private static final String BETWEEN_COLUMNS = "   ";

  /// The machine-readable output formats.
  enum Format {
    JSON,
    YAML
  }

  @Option(
      names = {"-o", "--output"},
      paramLabel = "json|yaml",
      description = "Output format. Default: human-readable text.")
  @Nullable Format format;

  /// Prints `value` as JSON or YAML if `-o` is set, and `text` otherwise.
  void print(PrintWriter out, Object value, String text) {
    out.print(
        switch (format) {
          case null -> text;
          case JSON -> json(value) + "\n";
          case YAML -> Serialization.asYaml(value);
        });
    out.flush();
  }

  private static String json(Object value) {
    try {
      return new ObjectMapper()
          .registerModule(new JavaTimeModule())
          .disable(SerializationFeature.WRITE_DATES_AS_TIMESTAMPS)
          .writerWithDefaultPrettyPrinter()
          .writeValueAsString(value);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot write JSON", e);
    }
  }

  /// A number with its noun, such as `1 key` or `2 keys`.
  static String count(long number, String noun) {
    return number + " " + noun + (number == 1 ? "" : "s");
  }

  /// Formats rows as aligned columns. All rows must have the same length.
  static String table(List<List<String>> rows) {
    int[] widths =
        IntStream.range(0, rows.getFirst().size())
            .map(column -> rows.stream().mapToInt(row -> row.get(column).length()).max().orElse(0))
            .toArray();
    var text = new StringBuilder();
    for (List<String> row : rows) {
      var line = new StringBuilder();
      for (int column = 0; column < widths.length; column++) {
        String cell = row.get(column);
        line.append(cell)
            .append(" ".repeat(widths[column] - cell.length()))
            .append(BETWEEN_COLUMNS);
      }
      text.append(line.toString().stripTrailing()).append('\n');
    }
    return text.toString();
  }
}
