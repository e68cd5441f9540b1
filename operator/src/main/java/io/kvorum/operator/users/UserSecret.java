package io.kvorum.operator.users;

import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.kvorum.crds.AuthSpec;
import io.kvorum.crds.DataPolicy;
import io.kvorum.crds.MetadataSpec;
import io.kvorum.crds.SecretKeyRef;
import io.kvorum.crds.StoreUser;
import io.kvorum.crds.StoreUserSpec;
import io.kvorum.operator.certificates.CertificateObserver;
import io.kvorum.operator.certificates.Secrets;
import io.kvorum.operator.jobs.CtlJob;
import io.kvorum.operator.model.BuiltInUser;
import io.kvorum.operator.model.Plane;
import io.kvorum.operator.objects.ClusterObjects;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.operator.objects.Labels;
import io.kvorum.operator.store.MemberEndpoint;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.time.temporal.ChronoUnit;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// The Secret that the operator writes for one user: all that an application needs to connect.
///
/// @param metadata that of a new Secret
/// @param extra the labels and annotations from a spec
/// @param given where the password comes from; null if it is generated
/// @param prefix a tenant's prefix, or empty
record UserSecret(
    ObjectMeta metadata,
    MetadataSpec extra,
    String username,
    boolean hasPassword,
    @Nullable SecretKeyRef given,
    String prefix) {
  /// bcrypt reads no more.
  private static final int MAX_PASSWORD_BYTES = 72;

  /// The Secret cannot be made until somebody acts.
  static final class Unusable extends Exception {
    private static final long serialVersionUID = 1L;

    Unusable(String message) {
      super(message, null, false, false);
    }
  }

  /// A Secret as it should be.
  ///
  /// @param before as it is
  record Draft(@Nullable Secret before, Secret wanted) {
    /// Null for a user with a certificate.
    @Nullable String password() {
      return text(wanted, "password").orElse(null);
    }

    /// When these credentials took the place of others.
    Instant rotatedAt() {
      try {
        return Instant.parse(
            wanted.getMetadata().getAnnotations().getOrDefault(Labels.ROTATED_AT, ""));
      } catch (DateTimeParseException _) {
        return Instant.EPOCH;
      }
    }

    void write(KubernetesClient client) {
      if (before == null) {
        client.resource(wanted).create();
      } else if (!before.equals(wanted)) {
        client.resource(wanted).update();
      }
    }
  }

  static UserSecret of(StoreUser user, Grant grant, String prefix) {
    StoreUserSpec.Credentials credentials = user.getSpec().credentials();
    ObjectMeta metadata =
        new ObjectMetaBuilder()
            .withName(user.secretName())
            .withNamespace(user.getMetadata().getNamespace())
            .addToAnnotations(Labels.USER, user.getMetadata().getName())
            .withOwnerReferences(CtlJob.reference(user))
            .build();
    return new UserSecret(
        metadata,
        MetadataSpec.NONE.and(user.getSpec().secretMetadata()),
        grant.username(credentials.rotation()),
        credentials.type() == StoreUserSpec.CredentialType.PASSWORD,
        credentials.passwordSecretRef(),
        prefix);
  }

  /// Without an admin port only these passwords open the volumes that a deleted cluster leaves, so
  /// they stay too.
  static UserSecret of(ClusterSettings settings, BuiltInUser user, boolean isEnabled) {
    ObjectMeta metadata =
        new ObjectMetaBuilder()
            .withName(settings.naming().secretOf(user))
            .withNamespace(settings.naming().namespace())
            .addToAnnotations(Labels.USER, settings.naming().cluster() + "/" + user.username())
            .withOwnerReferences(
                isEnabled
                        && !settings.hasAdminPort()
                        && settings.spec().storage().retention().whenDeleted() == DataPolicy.RETAIN
                    ? List.of()
                    : List.of(ClusterObjects.owner(settings)))
            .build();
    AuthSpec auth = settings.spec().auth();
    return new UserSecret(
        metadata,
        settings.inheritedMetadata(),
        user.username(),
        true,
        user == BuiltInUser.ROOT && auth != null ? auth.rootPasswordSecretRef() : null,
        "");
  }

  /// Reads the Secrets, and keeps what is still right in this one.
  Draft draft(
      KubernetesClient client,
      ClusterSettings settings,
      CertificateObserver certificates,
      Instant now)
      throws Unusable, GeneralSecurityException {
    Secret before = read(client, metadata.getName());
    if (before != null
        && !Objects.equals(
            before.getMetadata().getAnnotations().get(Labels.USER),
            metadata.getAnnotations().get(Labels.USER))) {
      throw new Unusable(
          "Secret %s exists and was not made for this user; delete it or use another name"
              .formatted(metadata.getName()));
    }
    boolean isSameUser = text(before, "username").equals(Optional.of(username));
    Secret kept = isSameUser ? before : null;
    var data =
        new TreeMap<String, String>(
            Map.of("endpoints", settings.clientUrl(), "username", username));
    if (!prefix.isEmpty()) {
      data.put("prefix", prefix);
    }
    if (hasPassword) {
      data.put(
          "password",
          given != null
              ? givenPassword(client, given)
              : text(kept, "password").filter(UserSecret::fits).orElseGet(Secrets::newPassword));
    }
    if (settings.encrypts(Plane.CLIENT)) {
      var stored = new TreeMap<String, String>();
      MemberEndpoint.Certificates.KEYS.forEach(
          key -> text(kept, key).ifPresent(pem -> stored.put(key, pem)));
      String commonName =
          !hasPassword ? username : settings.requiresClientCertificates() ? "" : null;
      data.putAll(
          certificates.forClient(
              settings,
              new MemberEndpoint.Certificates(metadata.getName(), stored),
              commonName,
              now));
    }
    Secret wanted = before == null ? new Secret() : before.edit().build();
    wanted.setMetadata(Labels.inherit(before == null ? metadata : before.getMetadata(), extra));
    wanted.getMetadata().setOwnerReferences(metadata.getOwnerReferences());
    if (before != null && !isSameUser) {
      wanted
          .getMetadata()
          .getAnnotations()
          .put(Labels.ROTATED_AT, now.truncatedTo(ChronoUnit.SECONDS).toString());
    }
    data.replaceAll(
        (_, value) -> Base64.getEncoder().encodeToString(value.getBytes(StandardCharsets.UTF_8)));
    wanted.setData(data);
    return new Draft(before, wanted);
  }

  /// `echo` and editors end a file with a line break, which nobody means as part of a password.
  private String givenPassword(KubernetesClient client, SecretKeyRef from) throws Unusable {
    Secret secret = read(client, from.name());
    if (secret == null) {
      throw new Unusable(
          "Secret %s does not exist; create it with the key %s".formatted(from.name(), from.key()));
    }
    return text(secret, from.key())
        .map(text -> text.replaceFirst("\r?\n\\z", ""))
        .filter(UserSecret::fits)
        .orElseThrow(() ->
            new Unusable(
                "Secret %s needs a password of 1 to %d bytes in its key %s"
                    .formatted(from.name(), MAX_PASSWORD_BYTES, from.key())));
  }

  private static boolean fits(String password) {
    return !password.isEmpty()
        && password.getBytes(StandardCharsets.UTF_8).length <= MAX_PASSWORD_BYTES;
  }

  /// The password to log in with; empty if it cannot be read.
  Optional<String> currentPassword(KubernetesClient client) {
    try {
      return given != null
          ? Optional.of(givenPassword(client, given))
          : text(read(client, metadata.getName()), "password");
    } catch (Unusable | KubernetesClientException _) {
      return Optional.empty();
    }
  }

  private @Nullable Secret read(KubernetesClient client, String name) {
    return client.secrets().inNamespace(metadata.getNamespace()).withName(name).get();
  }

  private static Optional<String> text(@Nullable Secret secret, String key) {
    return Optional.ofNullable(secret)
        .map(each -> each.getData().get(key))
        .map(value -> new String(Base64.getDecoder().decode(value), StandardCharsets.UTF_8));
  }
}
