package io.kvorum.operator.objects;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.PodSpec;
import io.kvorum.operator.Demo;
import io.kvorum.operator.model.PodState;
import io.kvorum.operator.model.Scheme;
import io.kvorum.operator.model.Step;
import io.kvorum.testkit.Program;
import io.kvorum.testkit.Releases;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// The operator creates Pods for members of the last release too. Such a member exits on a flag
/// that it does not know, and ignores such a variable. So pass a new setting only if the user has
/// set a new field, or if `spec.version` knows it.
@Tag("kubernetes")
final class LastReleaseFlagsIT {

  /// Together they set every field of the last release that becomes a flag or a variable.
  private static final List<String> SPECS =
      List.of(
          "",
          "replicas: 1, tls: {peer: {source: None}}, config: {autoCompaction: {mode: None}}",
          "auth: {}, tls: {client: {source: Operator}}, config: {autoCompaction: {mode: Periodic}}",
          "tls: {client: {source: Operator, clientAuth: None}}, config: {auditLevel: Administration}",
          "tls: {client: {source: Operator, clientAuth: Optional}}, resources: {limits: {memory: 1Gi}},"
              + " config: {quotaBackendBytes: 1Gi, maxFeatureLevel: 1, autoCompaction: {mode: Revision, revisions: 9}}");

  private static final Pattern IN_HELP = Pattern.compile("(?m)^  (?:kvorum node )?([-a-z0-9]+) ");

  @Test
  void memberOfTheLastRelease_knowsEverySettingThatItIsGiven() {
    Releases.Release last = Releases.last();
    Program.Result help = last.kvorum("node", "--help").run(Duration.ofMinutes(2));
    List<String> known =
        IN_HELP.matcher(help.output()).results().map(found -> found.group(1)).toList();

    List<String> given =
        SPECS.stream()
            .map(spec -> Demo.settings("version: %s, %s".formatted(last.version(), spec)))
            .flatMap(settings ->
                steps().stream()
                    .map(step ->
                        MemberArguments.awaitingAuth(settings, PodTemplate.pod(settings, step))))
            .flatMap(pod -> containers(pod.getSpec()))
            .flatMap(LastReleaseFlagsIT::settings)
            .distinct()
            .toList();

    assertThat(given).contains("suspend", "--await-auth", "--warm-up");
    assertThat(given).as("settings for %s", last.version()).isSubsetOf(known);
  }

  private static List<Step.CreatePod> steps() {
    var steps = new ArrayList<Step.CreatePod>();
    for (Step.StartsAs start : Step.StartsAs.values()) {
      for (Scheme scheme : Scheme.values()) {
        for (PodState.Role role : PodState.Role.values()) {
          steps.add(new Step.CreatePod("demo-1", start, List.of(), scheme, role, ""));
        }
      }
    }
    return steps;
  }

  private static Stream<Container> containers(PodSpec pod) {
    return Stream.concat(pod.getInitContainers().stream(), pod.getContainers().stream());
  }

  /// The container's words without their values, and its variables as flags.
  private static Stream<String> settings(Container container) {
    return Stream.concat(
        Stream.concat(container.getCommand().stream(), container.getArgs().stream())
            .map(word -> word.split("=", 2)[0]),
        container.getEnv().stream()
            .map(variable -> variable.getName().replaceFirst("^ETCD_", "--"))
            .map(name -> name.toLowerCase(Locale.ROOT).replace('_', '-')));
  }
}
