package io.kvorum.operator.tls;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.kvorum.operator.pods.ClusterObjects;
import io.kvorum.operator.pods.ClusterSettings;
import io.kvorum.operator.pods.Labels;
import io.kvorum.operator.store.MemberEndpoint.Certificates;
import java.nio.charset.StandardCharsets;
import java.security.cert.CertificateException;
import java.util.Base64;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// Reads and writes a cluster's TLS Secrets during one reconciliation.
public final class Secrets {

  private final KubernetesClient client;
  private final ClusterSettings settings;

  /// The Secrets as they were read, so that writes use optimistic locking.
  private final Map<String, Optional<Secret>> seen = new HashMap<>();

  public Secrets(KubernetesClient client, ClusterSettings settings) {
    this.client = client;
    this.settings = settings;
  }

  private Optional<Secret> get(String name) {
    return seen.computeIfAbsent(
        name,
        _ ->
            Optional.ofNullable(
                client.secrets().inNamespace(settings.naming().namespace()).withName(name).get()));
  }

  /// Reads a Secret's certificates. Missing keys, or a missing Secret, give empty strings.
  public Certificates read(String name) {
    Map<String, String> data = get(name).map(Secret::getData).orElse(Map.of());
    var pems = new TreeMap<String, String>();
    for (String key : Certificates.KEYS) {
      pems.put(
          key,
          new String(
              Base64.getDecoder().decode(data.getOrDefault(key, "")), StandardCharsets.UTF_8));
    }
    return new Certificates(name, pems);
  }

  /// Like `read`, but fails if the Secret exists and does not belong to this cluster.
  Certificates readOwn(String name) throws CertificateException {
    requireOwn(settings, get(name).orElse(null));
    return read(name);
  }

  /// Also accepts an object of a previous cluster with the same name, whose members may still run.
  static void requireOwn(ClusterSettings settings, @Nullable HasMetadata there)
      throws CertificateException {
    if (there != null
        && !ClusterObjects.isOwn(settings, there)
        && (!settings.naming().cluster().equals(there.getMetadata().getLabels().get(Labels.CLUSTER))
            || Labels.clusterOf(there).isEmpty())) {
      throw new CertificateException(
          "%s %s already exists and does not belong to this cluster"
              .formatted(there.getKind(), there.getMetadata().getName()));
    }
  }

  /// Creates or updates a Secret of the cluster if it differs.
  Certificates write(Certificates wanted) throws CertificateException {
    Optional<Secret> there = get(wanted.secret());
    Optional<ObjectMeta> current =
        there.filter(each -> Labels.hasClusterLabels(settings, each)).map(Secret::getMetadata);
    if (readOwn(wanted.secret()).equals(wanted) && current.isPresent()) {
      return wanted;
    }
    var secret = new Secret();
    secret.setType("kubernetes.io/tls");
    secret.setMetadata(
        current.orElseGet(() ->
            ClusterObjects.metadata(settings, wanted.secret())
                .removeFromLabels(Labels.INSTANCE)
                .build()));
    there.ifPresent(
        old -> secret.getMetadata().setResourceVersion(old.getMetadata().getResourceVersion()));
    wanted
        .pems()
        .forEach((key, pem) ->
            secret
                .getData()
                .put(
                    key, Base64.getEncoder().encodeToString(pem.getBytes(StandardCharsets.UTF_8))));
    seen.put(
        wanted.secret(),
        Optional.of(
            there.isEmpty() ? client.resource(secret).create() : client.resource(secret).update()));
    return wanted;
  }
}
