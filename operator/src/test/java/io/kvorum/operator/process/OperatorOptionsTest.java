package io.kvorum.operator.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.operator.pods.PodPolicy;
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
    assertThat(options.renewals()).isOne();
    assertThat(options.podPolicy()).isEqualTo(PodPolicy.DEFAULT);
  }

  @Test
  void flag_winsOverItsVariable() {
    var variables = Map.of("RENEWALS", "3", "WATCH_NAMESPACES", "a, b", "LEADER_ELECT", "false");
    OperatorOptions ofVariables = OperatorOptions.parse(List.of(), variables);
    assertThat(ofVariables.renewals()).isEqualTo(3);
    assertThat(ofVariables.namespaces()).containsExactly("a", "b");
    assertThat(ofVariables.electLeader()).isFalse();

    OperatorOptions ofFlags =
        OperatorOptions.parse(List.of("--renewals", "2", "--namespaces=c"), variables);
    assertThat(ofFlags.renewals()).isEqualTo(2);
    assertThat(ofFlags.namespaces()).containsExactly("c");
  }

  @Test
  void limits_becomeThePolicy() {
    var flags =
        List.of(
            "--store-repository=mirror:5000/store",
            "--allowed-images=mirror:5000/*,busybox",
            "--allow-pod-overrides=false");
    assertThat(OperatorOptions.parse(flags, Map.of()).podPolicy())
        .isEqualTo(new PodPolicy("mirror:5000/store", List.of("mirror:5000/*", "busybox"), false));
  }

  @ParameterizedTest
  @CsvSource({
    "--renewals, 0",
    "--renewals, many",
    "--namespaces, Team_A",
    "--leader-elect, maybe",
    "--health-address, localhost",
    "--health-address, :70000",
    "--store-repository, ghcr.io/kvorum/store:0.1.0",
    "--store-repository, quay.io/coreos/etcd",
    "--allowed-images, ghcr.io/kvorum*"
  })
  void wrongValue_isNamedWithItsFlag(String flag, String value) {
    assertThatThrownBy(() -> OperatorOptions.parse(List.of(flag + "=" + value), Map.of()))
        .isInstanceOf(ParameterException.class)
        .hasMessageContainingAll(flag, value);
  }
}
