package io.kvorum.operator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.operator.objects.PodPolicy;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine.ParameterException;

final class OperatorOptionsTest {

  @Test
  void withoutFlags_allNamespacesAndNoLimits() {
    OperatorOptions options = OperatorOptions.parse(List.of(), Map.of("WATCH_NAMESPACES", ""));
    assertThat(options.namespaces()).isEmpty();
    assertThat(options.electLeader()).isTrue();
    assertThat(options.podPolicy(false))
        .usingRecursiveComparison()
        .ignoringFields("clusterDomain")
        .isEqualTo(PodPolicy.DEFAULT);
  }

  @Test
  void flag_winsOverItsVariable() {
    var variables = Map.of("WATCH_NAMESPACES", "a, b", "LEADER_ELECT", "false");
    OperatorOptions ofVariables = OperatorOptions.parse(List.of(), variables);
    assertThat(ofVariables.namespaces()).containsExactly("a", "b");
    assertThat(ofVariables.electLeader()).isFalse();

    OperatorOptions ofFlags = OperatorOptions.parse(List.of("--namespaces=c"), variables);
    assertThat(ofFlags.namespaces()).containsExactly("c");
  }

  @Test
  void limits_becomeThePolicy() {
    var flags =
        List.of(
            "--store-repository=mirror:5000/store",
            "--allowed-images=mirror:5000/*,busybox",
            "--allow-pod-overrides=false",
            "--cluster-domain=corp.example");
    assertThat(OperatorOptions.parse(flags, Map.of()).podPolicy(true))
        .isEqualTo(
            new PodPolicy(
                "mirror:5000/store",
                List.of("mirror:5000/*", "busybox"),
                false,
                true,
                "corp.example"));
  }

  @ParameterizedTest
  @CsvSource({
    "--namespaces, Team_A",
    "--leader-elect, maybe",
    "--health-address, localhost",
    "--health-address, :70000",
    "--store-repository, ghcr.io/kvorum/store:0.1.0",
    "--cluster-domain, .local",
    "--allowed-images, ghcr.io/kvorum*"
  })
  void wrongValue_isNamedWithItsFlag(String flag, String value) {
    assertThatThrownBy(() -> OperatorOptions.parse(List.of(flag + "=" + value), Map.of()))
        .isInstanceOf(ParameterException.class)
        .hasMessageContainingAll(flag, value);
  }

  @ParameterizedTest
  @CsvSource({
    "team.svc.corp.example svc.corp.example corp.example, corp.example",
    "svc.svc.k8s svc.k8s k8s, k8s",
    "a.svc.k8s. svc.k8s. k8s., k8s",
    "home.example, cluster.local"
  })
  void clusterDomain_isFoundInTheSearchPath(String path, String domain) {
    assertThat(
            OperatorOptions.clusterDomain(
                "# search svc.old\nsearch " + path + "\noptions ndots:5\n"))
        .isEqualTo(domain);
  }
}
