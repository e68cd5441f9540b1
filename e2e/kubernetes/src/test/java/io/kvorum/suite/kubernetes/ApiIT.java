package io.kvorum.suite.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.kvorum.suite.charts.Chart;
import io.kvorum.testkit.Golden;
import io.kvorum.testkit.Program;
import io.kvorum.testkit.ProjectRoot;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/// What the API server makes of the CRDs: their defaults, their rules and their lists.
@ExtendWith(SharedKubernetes.class)
@Tag("kubernetes")
final class ApiIT {

  private static final Path SCRIPT =
      ProjectRoot.find().resolve("e2e/kubernetes/src/test/resources/kubernetes/api.txt");

  /// What the API server puts before the message of a CEL rule. 1.34 gives the field's type, and
  /// 1.37 its value, or nothing for an object. Errors of the schema say "in body", and do not vary.
  private static final Pattern VALUE_OF_A_RULE =
      Pattern.compile("(?<=: Invalid value: )(\"[^\"]*\"|\\d+): (?!.* in body )");

  @Test
  void apiServer_answersAsTheScriptSays(Kubernetes kubernetes) throws Exception {
    Golden.script(SCRIPT, command -> run(kubernetes, command));
  }

  @Test
  void script_breaksEveryRule() throws IOException {
    String script = Files.readString(SCRIPT);
    try (Stream<Path> crds = Files.list(Chart.OPERATOR.directory().resolve("files/crds"))) {
      for (Path crd : crds.toList()) {
        for (JsonNode rules :
            Chart.objects(Files.readString(crd))
                .getFirst()
                .findValues("x-kubernetes-validations")) {
          assertThat(rules.findValuesAsText("message")).allMatch(script::contains);
        }
      }
    }
  }

  private static String run(Kubernetes kubernetes, Golden.Case command) {
    return switch (command.name()) {
      case "try" -> apply(kubernetes, command, "--dry-run=server");
      case "show" -> show(kubernetes, command);
      case "create" -> apply(kubernetes, command, "--dry-run=none");
      case "kubectl" -> kubernetes.kubectl(command.args().toArray(String[]::new));
      default -> throw new IllegalArgumentException(command.position() + ": no such command");
    };
  }

  /// The API server lists the errors of one object in no fixed order.
  private static String apply(Kubernetes kubernetes, Golden.Case command, String dryRun) {
    Program.Result result = kubernetes.tryKubectl(manifest(command), "apply", "-f-", dryRun);
    List<String> lines =
        (result.output() + result.errors())
            .replaceFirst("^The \\w+ \"[^\"]+\" is invalid:\\s*", "")
            .lines()
            .map(line -> line.replaceFirst("^\\* ", ""))
            .map(line -> VALUE_OF_A_RULE.matcher(line).replaceFirst(""))
            .filter(line -> !line.contains("some validation rules were not checked"))
            .sorted()
            .toList();
    return String.join("\n", lines);
  }

  private static String show(Kubernetes kubernetes, Golden.Case command) {
    String yaml =
        Kubernetes.mustSucceed(
            kubernetes.launch("create", "-f-", "--dry-run=server", "-oyaml"), manifest(command));
    return yaml.substring(yaml.indexOf("\nspec:") + 1);
  }

  private static String manifest(Golden.Case command) {
    return """
    apiVersion: kvorum.io/v1beta1
    kind: %s
    metadata: {name: %s}
    %s
    """
        .formatted(
            command.args().getFirst(),
            command.args().size() > 1 ? command.args().get(1) : "new",
            command.input());
  }
}
