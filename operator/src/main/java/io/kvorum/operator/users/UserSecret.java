package io.kvorum.operator.users;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.kvorum.crds.AuthSpec;
import io.kvorum.crds.DataPolicy;
import io.kvorum.crds.Finding;
import io.kvorum.crds.MetadataSpec;
import io.kvorum.crds.Reason;
import io.kvorum.crds.SecretKeyRef;
import io.kvorum.crds.StoreUser;
import io.kvorum.crds.StoreUserSpec;
import io.kvorum.node.net.text.PasswordText;
import io.kvorum.node.net.tls.CertificateRole;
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
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.time.temporal.ChronoUnit;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.security.auth.x500.X500Principal;
import org.jspecify.annotations.Nullable;

/// The Secret that the operator writes for one user: all that an application needs to connect.
///
/// @param metadata that of a new Secret
/// @param extra the labels and annotations from a spec
/// @param certificateRole null for a user with a password
/// @param given where the password comes from; null if it is generated
/// @param prefix a tenant's prefix, or empty
record UserSecret(
    ObjectMeta metadata,
    MetadataSpec extra,
    String username,
    @Nullable String certificateRole,
    @Nullable SecretKeyRef given,
    String prefix,
    Duration overlap) {
  /// Stands for the version of Secrets that Kubernetes does not hand out.
  static final String UNREADABLE = "unreadable";

  /// The longest password. bcrypt ignores further bytes.
  private static final int MAX_PASSWORD_BYTES = 72;

  /// A longer value counts as missing, and is never parsed. The operator's are below 2 KiB.
  private static final int MAX_ENCODED_VALUE_BYTES = 8_192;

  /// With a number, the key of `USERNAME:PASSWORD` of an earlier rotation. A restore needs them.
  private static final String PREVIOUS = "previous-";

  /// The subject of a certificate that only opens a connection, and names no user.
  private static final X500Principal NO_USER = new X500Principal("O=kvorum");

  /// The Secret cannot be made until somebody acts.
  static final class Unusable extends Exception {
    private static final long serialVersionUID = 1L;

    Unusable(String message) {
      super(message, null, false, false);
    }
  }

  /// The Secrets that a user's credentials come from; null for one that does not exist.
  ///
  /// @param own the one that the operator writes
  record Sources(@Nullable Secret own, @Nullable Secret given) {
    /// Changes with the password, and tells nothing about it.
    String version() {
      return version(own) + " " + version(given);
    }

    private static String version(@Nullable Secret secret) {
      return secret == null
          ? "none"
          : secret.getMetadata().getUid() + "@" + secret.getMetadata().getResourceVersion();
    }
  }

  /// A Secret as it should be.
  ///
  /// @param before as it is
  /// @param fault why it keeps its last password
  record Draft(@Nullable Secret before, Secret wanted, @Nullable Finding fault) {
    /// Null for a user with a certificate.
    @Nullable String password() {
      return text(wanted, "password").orElse(null);
    }

    boolean isRotated() {
      return !text(before, "username").equals(text(wanted, "username"));
    }

    /// Keeps the earlier rotations whose name and password pass the test.
    void keepPrevious(BiPredicate<String, String> test) {
      wanted
          .getData()
          .keySet()
          .removeIf(key ->
              key.startsWith(PREVIOUS)
                  && text(wanted, key)
                      .map(line -> line.split(":", 2))
                      .filter(parts -> test.test(parts[0], parts[1]))
                      .isEmpty());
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

    /// Creates or updates the Secret, and returns the draft as it is afterwards.
    Draft write(KubernetesClient client) {
      Secret written =
          before == null ? client.resource(wanted).create() : client.resource(wanted).update();
      return new Draft(written, written, fault);
    }
  }

  static UserSecret of(StoreUser user, String prefix, Instant now) {
    StoreUserSpec.Credentials credentials = user.getSpec().credentials();
    ObjectMeta metadata =
        new ObjectMetaBuilder()
            .withName(user.secretName())
            .withNamespace(user.getMetadata().getNamespace())
            .addToAnnotations(Labels.USER, user.getMetadata().getName())
            .withOwnerReferences(CtlJob.reference(user))
            .build();
    UserRules.rotatedAt(user, now)
        .ifPresent(at -> metadata.getAnnotations().put(Labels.ROTATED_AT, at.toString()));
    return new UserSecret(
        metadata,
        MetadataSpec.NONE.and(user.getSpec().secretMetadata()),
        UserRules.username(user),
        UserRules.certificateRole(user),
        credentials.passwordSecretRef(),
        prefix,
        UserRules.overlap(user));
  }

  /// The Secret of a built-in user. Without an admin port it outlives the cluster if the volumes
  /// do, because only its password opens them.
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
        null,
        user == BuiltInUser.ROOT && auth != null ? auth.rootPasswordSecretRef() : null,
        "",
        Duration.ZERO);
  }

  Sources read(KubernetesClient client) {
    return new Sources(
        read(client, metadata.getName()), given == null ? null : read(client, given.name()));
  }

  /// The [Sources#version] of the Secrets as they are now.
  String version(KubernetesClient client) {
    try {
      return read(client).version();
    } catch (KubernetesClientException _) {
      return UNREADABLE;
    }
  }

  /// Returns this Secret as it should be. Values that are still valid stay.
  Draft draft(
      Sources sources, ClusterSettings settings, CertificateObserver certificates, Instant now)
      throws Unusable, GeneralSecurityException {
    Secret before = sources.own();
    if (before != null
        && !Objects.equals(
            before.getMetadata().getAnnotations().get(Labels.USER),
            metadata.getAnnotations().get(Labels.USER))) {
      throw new Unusable(
          "Secret %s exists and was not made for this user; delete it or use another name"
              .formatted(metadata.getName()));
    }
    Secret own = before == null || isOfDeletedUser(before) ? null : before;
    boolean isSameUser = text(own, "username").equals(Optional.of(username));
    Secret kept = isSameUser ? before : null;
    var data =
        new TreeMap<String, String>(
            Map.of("endpoints", settings.clientUrl(), "username", username));
    if (!prefix.isEmpty()) {
      data.put("prefix", prefix);
    }
    Finding fault = null;
    if (certificateRole == null) {
      Optional<String> last = text(kept, "password").filter(UserSecret::fits);
      try {
        data.put(
            "password",
            given != null
                ? givenPassword(sources.given(), given)
                : last.orElseGet(Secrets::newPassword));
      } catch (Unusable e) {
        data.put("password", last.orElseThrow(() -> e));
        fault = new Finding(Reason.INVALID_SECRET, String.valueOf(e.getMessage()));
      }
    }
    if (settings.encrypts(Plane.CLIENT)) {
      var stored = new TreeMap<String, String>();
      MemberEndpoint.Certificates.KEYS.forEach(
          key -> text(kept, key).ifPresent(pem -> stored.put(key, pem)));
      X500Principal holder =
          certificateRole != null
              ? CertificateRole.subject(username, certificateRole)
              : settings.requiresClientCertificates() ? NO_USER : null;
      data.putAll(
          certificates.forClient(
              settings, new MemberEndpoint.Certificates(metadata.getName(), stored), holder, now));
    }
    Secret wanted = before == null ? new Secret() : before.edit().build();
    wanted.setMetadata(Labels.inherit(before == null ? metadata : before.getMetadata(), extra));
    wanted.getMetadata().setOwnerReferences(metadata.getOwnerReferences());
    if (before != null && own == null) {
      wanted.getMetadata().getAnnotations().remove(Labels.ROTATED_AT);
    } else if (own != null && !isSameUser) {
      wanted
          .getMetadata()
          .getAnnotations()
          .put(Labels.ROTATED_AT, now.truncatedTo(ChronoUnit.SECONDS).toString());
    }
    var draft = new Draft(before, wanted, fault);
    if (Duration.between(draft.rotatedAt(), now).abs().compareTo(overlap) < 0) {
      int number = 0;
      for (Map.Entry<String, String> each : previous(own).entrySet()) {
        data.put(PREVIOUS + ++number, each.getKey() + ":" + each.getValue());
      }
    }
    data.replaceAll(
        (_, value) -> Base64.getEncoder().encodeToString(value.getBytes(StandardCharsets.UTF_8)));
    wanted.setData(data);
    return draft;
  }

  /// Whether the Secret is left from a deleted StoreUser with this name.
  private boolean isOfDeletedUser(Secret secret) {
    return secret.getMetadata().getOwnerReferences().stream()
        .filter(owner -> owner.getKind().equals(HasMetadata.getKind(StoreUser.class)))
        .anyMatch(owner ->
            metadata.getOwnerReferences().stream()
                .noneMatch(own -> Objects.equals(own.getUid(), owner.getUid())));
  }

  /// The passwords of other rotations in a Secret, newest first; empty ones for certificates. A
  /// tenant can write anything there, so only names of this user count.
  Map<String, String> previous(@Nullable Secret secret) {
    String family = Pattern.quote(username.split("~", 2)[0]) + "(~[0-9]{1,8})?";
    var found = new LinkedHashMap<String, String>();
    Stream.concat(
            text(secret, "username")
                .map(name -> name + ":" + text(secret, "password").orElse(""))
                .stream(),
            IntStream.rangeClosed(1, AccountRules.MAX_FORMER)
                .boxed()
                .flatMap(number -> text(secret, PREVIOUS + number).stream()))
        .map(line -> line.split(":", 2))
        .filter(
            parts -> parts.length == 2 && parts[0].matches(family) && !parts[0].equals(username))
        .filter(parts -> certificateRole == null ? fits(parts[1]) : parts[1].isEmpty())
        .limit(AccountRules.MAX_FORMER)
        .forEach(parts -> found.putIfAbsent(parts[0], parts[1]));
    return found;
  }

  /// Reads the password from the user's own Secret, without the line break that `echo` adds.
  private String givenPassword(@Nullable Secret secret, SecretKeyRef from) throws Unusable {
    if (secret == null) {
      throw new Unusable(
          "Secret %s does not exist; create it with the key %s".formatted(from.name(), from.key()));
    }
    Optional<String> password;
    try {
      password = bytes(secret, from.key()).map(PasswordText::of);
    } catch (IllegalArgumentException e) {
      throw new Unusable(
          "In the key %s of Secret %s, %s".formatted(from.key(), from.name(), e.getMessage()));
    }
    return password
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
          ? Optional.of(givenPassword(read(client, given.name()), given))
          : text(read(client, metadata.getName()), "password");
    } catch (Unusable | KubernetesClientException _) {
      return Optional.empty();
    }
  }

  private @Nullable Secret read(KubernetesClient client, String name) {
    return client.secrets().inNamespace(metadata.getNamespace()).withName(name).get();
  }

  private static Optional<String> text(@Nullable Secret secret, String key) {
    return bytes(secret, key).map(value -> new String(value, StandardCharsets.UTF_8));
  }

  private static Optional<byte[]> bytes(@Nullable Secret secret, String key) {
    return Optional.ofNullable(secret)
        .map(each -> each.getData().get(key))
        // The CAs are replaced without being parsed, and there may be many.
        .filter(value -> value.length() <= MAX_ENCODED_VALUE_BYTES || key.equals("ca.crt"))
        .map(Base64.getDecoder()::decode);
  }
}
