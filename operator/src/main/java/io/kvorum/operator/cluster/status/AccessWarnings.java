package io.kvorum.operator.cluster.status;

import io.kvorum.crds.Access;
import io.kvorum.crds.Finding;
import io.kvorum.crds.Reason;
import io.kvorum.crds.TlsSpec;
import io.kvorum.operator.objects.AccessSettings;
import java.util.ArrayList;
import java.util.List;

/// Gives the lines that a spec lacks: where the cluster is open without saying so, and where the
/// same spec would give a new cluster other settings than this one keeps.
final class AccessWarnings {
  private AccessWarnings() {}

  static List<Finding> of(AccessSettings settings) {
    Access access = settings.effective();
    TlsSpec.Client tls = access.clientTLS();
    var found = new ArrayList<Finding>();
    if (!settings.stated().clientTLS().hasSource() && !settings.keepsTls()) {
      found.add(new Finding(Reason.UNPROTECTED, plaintext(access)));
    }
    if (AccessSettings.level(tls) == TlsSpec.ClientAuth.OPTIONAL && access.auth() == null) {
      found.add(
          new Finding(
              Reason.UNPROTECTED,
              "certificates are optional and the spec has no auth, so every Pod can read and change all keys, unless the data has authentication enabled; add auth: {enabled: true} to the spec to close the cluster, or auth: {enabled: false} to leave it open"));
    }
    if (settings.keepsTls() && !settings.keepsDefaultTls()) {
      found.add(
          kept(
              "the spec has no tls.client.source, so the cluster keeps its TLS with the source %s; copy status.access.clientTLS to spec.tls.client, or add tls: {client: {source: None}} to turn TLS off"
                  .formatted(tls.source().text())));
    }
    if (settings.keepsClientCa() && tls.clientCASecretRef() != null) {
      found.add(
          kept(
              "the cluster keeps the CA of its clients; add clientCASecretRef: {name: %s} to spec.tls.client, or name the Secret of the members' certificate there to admit the clients of that CA"
                  .formatted(tls.clientCASecretRef().name())));
    }
    if (settings.keepsAuth() && access.auth() != null) {
      found.add(
          kept(
              "the spec has no auth, so the cluster keeps authentication on, with its users; %s, or add auth: {enabled: false} to turn it off"
                  .formatted(
                      access.auth().tenants() == null
                              && access.auth().rootPasswordSecretRef() == null
                          ? "add auth: {enabled: true} to the spec"
                          : "copy status.access.auth to spec.auth")));
    }
    return found;
  }

  private static String plaintext(Access access) {
    boolean hasPasswords = access.auth() != null && access.auth().enabled();
    return "the spec has no tls.client.source, and this cluster serves %s; add tls: {client: {source: Operator}} to the spec to require a certificate, after which clients must use https://, or tls: {client: {source: None}} to leave it as it is"
        .formatted(
            hasPasswords
                ? "in plaintext, so clients send their passwords unencrypted"
                : "every Pod in plaintext, and without a password unless its data has authentication enabled");
  }

  private static Finding kept(String message) {
    return new Finding(Reason.UNDECLARED_ACCESS, message);
  }
}
