package io.kvorum.operator.kubernetes;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.module.SimpleModule;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.fabric8.kubernetes.client.internal.SSLUtils;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.kvorum.node.net.tls.Pem;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.util.Base64;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;

/// Creates Kubernetes API clients.
public final class KubernetesClients {

  public static final String FIELD_MANAGER = "kvorum-operator";

  private static final char[] NO_PASSWORD = {};

  private KubernetesClients() {}

  /// Creates a client that authenticates as kubectl does. The fabric8 library reads only RSA keys,
  /// but k3s and Talos issue other key types. So this method removes the client certificate from
  /// `config` and loads it itself.
  ///
  /// @throws KubernetesClientException if a certificate or the key cannot be read
  public static KubernetesClient of(Config config) {
    var builder =
        new KubernetesClientBuilder()
            .withConfig(config)
            .withKubernetesSerialization(serialization())
            .withHttpClientFactory(new HttpClientFactory());
    try {
      String chain = pem(config.getClientCertData(), config.getClientCertFile());
      String key = pem(config.getClientKeyData(), config.getClientKeyFile());
      if (chain.isEmpty() || key.isEmpty()) {
        return builder.build();
      }
      config.setClientCertData(null);
      config.setClientCertFile(null);
      config.setClientKeyData(null);
      config.setClientKeyFile(null);
      KeyManager[] identity = identity(chain, key);
      TrustManager[] trust = SSLUtils.trustManagers(config);
      return builder
          .withHttpClientBuilderConsumer(http -> http.sslContext(identity, trust))
          .build();
    } catch (IOException | GeneralSecurityException | IllegalArgumentException e) {
      throw new KubernetesClientException(
          "cannot read the kubeconfig's certificates: " + e.getMessage(), e);
    }
  }

  /// A kubeconfig holds base64-encoded PEM, and a credential plugin returns plain PEM.
  private static String pem(@Nullable String data, @Nullable String file) throws IOException {
    if (data == null || data.isEmpty()) {
      return file == null || file.isEmpty() ? "" : Files.readString(Path.of(file));
    }
    return data.contains("-----BEGIN")
        ? data
        : new String(Base64.getMimeDecoder().decode(data), StandardCharsets.US_ASCII);
  }

  private static KeyManager[] identity(String chain, String key)
      throws IOException, GeneralSecurityException {
    // PKCS12 would take about 100 ms to encrypt a key that never leaves memory.
    KeyStore store = KeyStore.getInstance("JKS");
    store.load(null, NO_PASSWORD);
    store.setKeyEntry(
        "user",
        Pem.privateKey(key),
        NO_PASSWORD,
        Pem.certificates(chain).toArray(Certificate[]::new));
    KeyManagerFactory factory =
        KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
    factory.init(store, NO_PASSWORD);
    return factory.getKeyManagers();
  }

  /// One object with a value that only a newer operator knows must not stop the watch of all
  /// others. Nothing reads `managedFields`, which can take 20 times their size in memory.
  static KubernetesSerialization serialization(SimpleModule... modules) {
    var mapper = new ObjectMapper(new ApiJsonFactory());
    mapper
        .registerModules(modules)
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
