package io.kvorum.operator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.fabric8.kubernetes.api.model.authorization.v1.SelfSubjectAccessReview;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.server.mock.EnableKubernetesMockClient;
import io.fabric8.kubernetes.client.server.mock.KubernetesMockServer;
import io.fabric8.kubernetes.client.utils.Serialization;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

@EnableKubernetesMockClient(https = false)
@SuppressWarnings("NullAway.Init") // The extension fills them in.
final class StartupChecksTest {

  private KubernetesMockServer server;
  private KubernetesClient client;
  private volatile String deleted = "a";

  @Test
  void deletedNamespace_isSkipped_untilItIsBack() throws StartupChecks.Missing {
    var kinds =
        Stream.of(
                "clusters",
                "members",
                "states",
                "operations",
                "users",
                "backups",
                "backupschedules")
            .map(kind -> Map.of("name", "store" + kind))
            .toList();
    server
        .expect()
        .get()
        .withPath("/apis/kvorum.io/v1beta1")
        .andReturn(200, Map.of("resources", kinds))
        .always();
    server
        .expect()
        .post()
        .withPath("/apis/authorization.k8s.io/v1/selfsubjectaccessreviews")
        .andReply(
            201, request -> Map.of("status", Map.of("allowed", isAllowed(request.getUtf8Body()))))
        .always();
    var options = OperatorOptions.parse(List.of("--namespaces=a,b"), Map.of());
    var checks = new StartupChecks(client, options);

    checks.check();
    assertThat(options.namespaces()).containsExactly("b");
    assertThat(checks.mayWatchMore()).isFalse();

    deleted = "b";
    assertThat(checks.mayWatchMore()).isTrue();
    assertThatThrownBy(checks::check).hasMessageContaining("in the namespace b");
  }

  private boolean isAllowed(String review) {
    return !deleted.equals(
        Serialization.unmarshal(review, SelfSubjectAccessReview.class)
            .getSpec()
            .getResourceAttributes()
            .getNamespace());
  }
}
