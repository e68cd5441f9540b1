package io.kvorum.suite.packaging;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.Program;
import io.kvorum.testkit.ProjectRoot;
import java.nio.file.Path;
import java.time.Duration;

/// A Git repository with a copy of the project's scripts and POMs, all committed to `main`.
record ScratchCheckout(Path directory) {

  static ScratchCheckout in(Path directory) {
    Program.needs("git");
    var checkout = new ScratchCheckout(directory);
    checkout.succeed(
        """
        git -C "$ROOT" ls-files -z -co --exclude-standard kvorum .gitignore '*.sh' '*pom.xml' \\
            'e2e/checks/*.txt' 'operator/console/web' e2e/go/etcd/go.mod \\
          | tar -cC "$ROOT" --null -T - | tar -x
        git init -qb main && git add -A
        git -c user.name=test -c user.email=test@example.org commit -qm first
        """);
    return checkout;
  }

  /// Runs a script that can call the functions of `./kvorum test` and `./kvorum check`.
  Program.Result run(String script) {
    String start =
        """
        set -euo pipefail
        root=$PWD
        fail() { echo "$1" >&2; exit 1; }
        [ ! -e e2e/test.sh ] || . e2e/test.sh
        """;
    return Program.command("bash", "-c", start + script)
        .environment("ROOT", ProjectRoot.find().toString())
        .in(directory)
        .run(Duration.ofMinutes(15));
  }

  /// The output of a script that must succeed.
  String succeed(String script) {
    Program.Result result = run(script);
    assertThat(result.exitCode()).as("%s%s", result.output(), result.errors()).isZero();
    return result.output();
  }
}
