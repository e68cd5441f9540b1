package io.kvorum.plugin;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.server.mock.EnableKubernetesMockClient;
import io.fabric8.kubernetes.client.server.mock.KubernetesMockServer;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.crds.StoreCluster;
import org.junit.jupiter.api.Test;

/// What `plan` sends to an API server that gives set answers.
@EnableKubernetesMockClient(https = false)
final class ManifestTest {

  private static final String PATH = "/apis/kvorum.io/v1beta1/namespaces/team/storeclusters/demo";

  private static final String APPLIED_BY_HELM =
      """
      {"apiVersion": "kvorum.io/v1beta1", "kind": "StoreCluster", "spec": {"replicas": 3},
       "metadata": {"name": "demo", "namespace": "team", "uid": "u", "resourceVersion": "7", "labels": {"a": "b"},
         "managedFields": [{"manager": "helm", "operation": "Apply", "fieldsV1": {"f:spec": {}}}]}}
      """;

  @SuppressWarnings("NullAway.Init") // The extension fills it in.
  private KubernetesMockServer server;

  @SuppressWarnings("NullAway.Init")
  private KubernetesClient client;

  /// Each write of the status outdates the file's version, and the API server would reject it.
  @Test
  void fileFromKubectlGet_isAppliedInADryRun_withoutItsVersion() throws InterruptedException {
    String query = "?fieldValidation=Strict&fieldManager=helm&dryRun=All&force=true";
    server.expect().get().withPath(PATH).andReturn(200, APPLIED_BY_HELM).always();
    server.expect().patch().withPath(PATH + query).andReturn(200, APPLIED_BY_HELM).once();
    var file = new Manifest(Serialization.unmarshal(APPLIED_BY_HELM, ObjectNode.class));

    var _ =
        file.dryRun(client, "team", Serialization.unmarshal(APPLIED_BY_HELM, StoreCluster.class));

    assertThat(server.getLastRequest().getUtf8Body())
        .contains("replicas", "labels")
        .doesNotContain("resourceVersion", "uid", "managedFields");
  }
}
