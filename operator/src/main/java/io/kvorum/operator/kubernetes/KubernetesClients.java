package io.kvorum.operator.kubernetes;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.Module;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.kvorum.operator.workarounds.ApiJsonFactory;
import io.kvorum.operator.workarounds.ClientCertificates;
import io.kvorum.operator.workarounds.HttpClientFactory;

/// Creates Kubernetes API clients.
public final class KubernetesClients {

  public static final String FIELD_MANAGER = "kvorum-operator";

  /// All clients share it, because a new one inspects hundreds of classes to read a Pod.
  private static final KubernetesSerialization JSON = serialization();

  private KubernetesClients() {}

  /// Creates a client that authenticates as kubectl does. It removes the client certificate from
  /// `config`.
  ///
  /// @throws KubernetesClientException if a certificate or the key cannot be read
  public static KubernetesClient of(Config config) {
    return create(config, new HttpClientFactory(new StrictWrites()));
  }

  /// As [#of], but a denial by a [StartingApiServer] is a transient error.
  public static KubernetesClient forOperator(Config config) {
    return create(config, new HttpClientFactory(new StrictWrites(), new StartingApiServer()));
  }

  private static KubernetesClient create(Config config, HttpClientFactory http) {
    var builder =
        new KubernetesClientBuilder()
            .withConfig(config)
            .withKubernetesSerialization(JSON)
            .withHttpClientFactory(http);
    ClientCertificates.move(config, builder);
    return builder.build();
  }

  /// One object with a value that only a newer operator knows must not stop the watch of all
  /// others. No watch needs `managedFields`, which can take 20 times their size in memory.
  static KubernetesSerialization serialization(Module... modules) {
    var mapper = new ObjectMapper(new ApiJsonFactory()).registerModules(modules);
    mapper
        .enable(DeserializationFeature.READ_UNKNOWN_ENUM_VALUES_AS_NULL)
        .configOverride(ObjectMeta.class)
        .setIgnorals(JsonIgnoreProperties.Value.forIgnoredProperties("managedFields"));
    return new KubernetesSerialization(mapper, true);
  }

  /// The options of the operator's patches.
  public static PatchContext patch(PatchType type) {
    return new PatchContext.Builder()
        .withPatchType(type)
        .withFieldManager(FIELD_MANAGER)
        .withForce(type == PatchType.SERVER_SIDE_APPLY ? true : null)
        .build();
  }
}
