package io.kvorum.operator.workarounds;

import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.http.StandardHttpClientBuilder;
import io.kvorum.node.net.tls.Pem;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.util.Base64;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import org.jspecify.annotations.Nullable;

/// Loads the client certificate of a kubeconfig. The fabric8 library reads only RSA keys, but k3s
/// and Talos issue other key types.
public final class ClientCertificates {
  private static final char[] NO_PASSWORD = {};

  private ClientCertificates() {}

  /// Moves the client certificate, if there is one, from `config` to the builder's HTTP client.
  ///
  /// @throws KubernetesClientException if the certificate or its key cannot be read
  public static void move(Config config, KubernetesClientBuilder builder) {
    try {
      String chain = pem(config.getClientCertData(), config.getClientCertFile());
      String key = pem(config.getClientKeyData(), config.getClientKeyFile());
      if (chain.isEmpty() || key.isEmpty()) {
        return;
      }
      config.setClientCertData(null);
      config.setClientCertFile(null);
      config.setClientKeyData(null);
      config.setClientKeyFile(null);
      KeyManager[] identity = identity(chain, key);
      builder.withHttpClientBuilderConsumer(http ->
          http.sslContext(
              identity, ((StandardHttpClientBuilder<?, ?, ?>) http).getTrustManagers()));
    } catch (IOException | GeneralSecurityException | IllegalArgumentException e) {
      throw new KubernetesClientException(
          "cannot read the kubeconfig's certificates: " + e.getMessage(), e);
    }
  }

  /// A kubeconfig holds base64-encoded PEM, and a credential plugin returns plain PEM.
  private static String pem(@Nullable String data, @Nullable String file) throws IOException {
    if (data == null || data.isEmpty()) {
      return file == null || file.isEmpty() ? "" : Pem.read(Path.of(file));
    }
    return data.contains("-----BEGIN")
        ? data
        : new String(Base64.getMimeDecoder().decode(data), StandardCharsets.ISO_8859_1);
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
}
