package io.kvorum.suite.packaging;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The linters and type checkers of `./kvorum check`, on new files with one fault each.
@Tag("packaging")
final class LintIT {
  private static final String UNTYPED = "def double(value):\n    return 2 * value\n";
  private static final String MISTYPED = "export const count: number = 'many';\n";
  private static final String BAD_FORMAT =
      "package tool\n\nimport \"fmt\"\n\nfunc %s() { fmt.Printf(\"%%d\", \"x\") }\n";

  private static final Map<String, String> REJECTED =
      Map.of(
          "tool/remove.sh", "#!/bin/bash\nrm $1\n",
          "tool/without-suffix", "#!/usr/bin/env bash\nrm $1\n",
          "tool/untyped.py", UNTYPED,
          "tool/test_imports.py", "import os\n",
          "tool/vetted.go", BAD_FORMAT.formatted("New"),
          "tool/unused_test.go", "package tool\n\nfunc unused() {}\n",
          "tool/mistyped.ts", MISTYPED,
          "operator/console/web/src/count.ts", MISTYPED,
          "operator/console/web/test/stops.test.ts", "debugger;\n");

  private static final Map<String, String> ACCEPTED =
      Map.of(
          "tool/go.mod", "module example.org/tool\n\ngo 1.27\n",
          "tool/old.go", BAD_FORMAT.formatted("Old"),
          "tool/clean.go", "package tool\n",
          "tool/clean.sh", "#!/bin/bash\nrm \"$1\"\n",
          "tool/typed.py", "def double(value: int) -> int:\n    return 2 * value\n",
          "tool/test_double.py", UNTYPED,
          "tool/typed.ts", "export const count: number = 3;\n",
          "tool/types.test.ts", MISTYPED);

  @TempDir private Path directory;

  @Test
  void newFiles_areLinted_andOnlySourcesNeedTypes() throws IOException {
    ScratchCheckout checkout = ScratchCheckout.in(directory);
    write(ACCEPTED);
    checkout.succeed("echo tool/old.go >>e2e/checks/unlinted.txt; lint_files");

    write(REJECTED);
    Program.Result result = checkout.run("lint_files");

    assertThat(result.exitCode()).isOne();
    assertThat(result.output() + result.errors())
        .contains(REJECTED.keySet())
        .doesNotContain(ACCEPTED.keySet());
  }

  private void write(Map<String, String> files) throws IOException {
    Files.createDirectories(directory.resolve("tool"));
    for (Map.Entry<String, String> file : files.entrySet()) {
      Files.writeString(directory.resolve(file.getKey()), file.getValue());
    }
  }
}
