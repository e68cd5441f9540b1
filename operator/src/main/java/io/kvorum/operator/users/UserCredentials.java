package io.kvorum.operator.users;

import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.kvorum.crds.Finding;
import io.kvorum.crds.Reason;
import io.kvorum.node.proto.tenancy.ListedUser;
import io.kvorum.operator.certificates.CertificateObserver;
import io.kvorum.operator.kubernetes.ApiRejection;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.operator.store.MemberEndpoint;
import java.security.GeneralSecurityException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// One user's credentials during one pass. It reads the Secrets once, so that the store and the
/// Secret get the same generated password.
final class UserCredentials {
  private final KubernetesClient client;
  private final UserSecret secret;
  private UserSecret.@Nullable Sources sources;
  private UserSecret.@Nullable Draft draft;
  private @Nullable Finding fault;

  UserCredentials(KubernetesClient client, UserSecret secret) {
    this.client = client;
    this.secret = secret;
  }

  void read(ClusterSettings settings, CertificateObserver certificates, Instant now) {
    try {
      sources = secret.read(client);
      draft = secret.draft(sources, settings, certificates, now);
      fault = draft.fault();
    } catch (UserSecret.Unusable e) {
      fault = new Finding(Reason.INVALID_SECRET, String.valueOf(e.getMessage()));
    } catch (GeneralSecurityException e) {
      fault = new Finding(Reason.PROGRESSING, String.valueOf(e.getMessage()));
    } catch (KubernetesClientException e) {
      fail(e);
    }
  }

  ObservedCredentials observe(AccountCalls calls, MemberEndpoint leader, StoredAccounts store) {
    if (draft == null) {
      return new ObservedCredentials(null, fault, List.of());
    }
    String password = draft.password();
    ListedUser listed = store.users().get(secret.username());
    if (draft.isRotated()) {
      // The Secret may have missed the last change of a password, which a restore would then undo.
      draft.keepPrevious((name, last) -> {
        ListedUser user = store.users().get(name);
        return user != null
            && (!store.enabled()
                || last.isEmpty()
                || (store.decided() && calls.accepts(leader, user, last)));
      });
    }
    var previous = new ArrayList<ObservedCredentials.Usable>();
    secret
        .previous(draft.isRotated() ? null : draft.wanted())
        .forEach((name, last) -> {
          // Trying a password is costly, and only a restored one can differ. A backup with
          // another password lacks the current rotation.
          boolean isCurrent =
              listed != null && store.decided() && store.isManaged(name.split("~", 2)[0]);
          ListedUser restored = isCurrent || last.isEmpty() ? null : store.users().get(name);
          boolean accepted = restored == null || calls.accepts(leader, restored, last);
          previous.add(
              new ObservedCredentials.Usable(
                  name, last.isEmpty() ? null : last, accepted, true, Instant.EPOCH));
        });
    return new ObservedCredentials(
        new ObservedCredentials.Usable(
            secret.username(),
            password,
            listed != null && password != null && calls.accepts(leader, listed, password),
            draft.wanted().equals(draft.before()),
            draft.rotatedAt()),
        fault,
        previous);
  }

  /// The version of the Secrets that these credentials come from.
  String version() {
    return sources == null ? UserSecret.UNREADABLE : sources.version();
  }

  boolean isMissing() {
    return draft != null && draft.before() == null;
  }

  /// Writes the Secret. Returns the failure, or empty on success.
  Optional<Finding> write() {
    try {
      draft = Objects.requireNonNull(draft).write(client);
      sources = new UserSecret.Sources(draft.before(), Objects.requireNonNull(sources).given());
      return Optional.empty();
    } catch (KubernetesClientException e) {
      fail(e);
      return Optional.ofNullable(fault);
    }
  }

  /// Records a failed call without its message, which could quote the Secret's content.
  private void fail(KubernetesClientException e) {
    draft = null;
    fault =
        new Finding(
            ApiRejection.messageOf(e).isPresent() ? Reason.REQUEST_REJECTED : Reason.PROGRESSING,
            "Kubernetes answers %d for Secret %s; check the operator's permissions, and the namespace's quota and admission policies"
                .formatted(e.getCode(), secret.metadata().getName()));
  }
}
