package io.kvorum.bench.cli;

import com.fasterxml.jackson.databind.JsonNode;
import io.kvorum.bench.results.ResultTable;
import java.util.function.Supplier;
import picocli.CommandLine.Option;

/// The option `--write-out`, which every subcommand has.
final class WriteOutOption {

  enum Format {
    SIMPLE,
    JSON
  }

  @Option(
      names = {"-w", "--write-out"},
      description = "Output format: simple or json.")
  Format format = Format.SIMPLE;

  /// Returns the exit code.
  int print(ResultTable results) {
    print(results::text, results::json);
    return results.hasFailures() ? 1 : 0;
  }

  void print(Supplier<String> text, Supplier<JsonNode> json) {
    switch (format) {
      case SIMPLE -> System.out.print(text.get());
      case JSON -> System.out.println(json.get().toPrettyString());
    }
  }
}
