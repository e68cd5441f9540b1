package io.kvorum.operator.objects;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.kvorum.crds.Access;
import io.kvorum.crds.AuthSpec;
import io.kvorum.crds.Defaults;
import io.kvorum.crds.TlsSpec;
import io.kvorum.operator.model.AccessRecord;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Whom a cluster serves: what its spec states, and what it keeps where the spec is silent.
///
/// So an old file, or a rollback, never opens a store and is never rejected. Only `source: None`
/// and `enabled: false` turn a protection off.
///
/// @param stated its TLS may have no source
/// @param kept see [KeptAccess]
public record AccessSettings(Access stated, Access kept) {
  private static final KubernetesSerialization JSON = new KubernetesSerialization();

  static final TlsSpec.Client PLAINTEXT = tls(TlsSpec.Source.NONE);

  /// What a new cluster gets: the operator's CA, and only clients with its certificates.
  static final TlsSpec.Client CLOSED = tls(TlsSpec.Source.OPERATOR);

  private static TlsSpec.Client tls(TlsSpec.Source source) {
    return Defaults.apply(Map.of("source", source), TlsSpec.Client.class);
  }

  /// The settings that apply.
  public Access effective() {
    return new Access(clientTls(), keepsAuth() ? kept.auth() : stated.auth());
  }

  /// A spec without a source may still set `caOverlap`, as after the leak of a key.
  private TlsSpec.Client clientTls() {
    TlsSpec.Client asked = stated.clientTLS();
    if (!asked.hasSource()) {
      return edit(kept.clientTLS(), tls -> tls.put("caOverlap", asked.caOverlap()));
    }
    return keepsClientCa()
        ? edit(asked, tls -> tls.putPOJO("clientCASecretRef", kept.clientTLS().clientCASecretRef()))
        : asked;
  }

  /// Whether TLS is on although the spec names no source.
  public boolean keepsTls() {
    return !stated.clientTLS().hasSource() && kept.clientTLS().source() != TlsSpec.Source.NONE;
  }

  /// Whether the kept TLS is just what the same spec would give a new cluster.
  public boolean keepsDefaultTls() {
    String overlap = CLOSED.caOverlap();
    return edit(kept.clientTLS(), tls -> tls.put("caOverlap", overlap)).equals(CLOSED);
  }

  /// Whether the clients' own CA stays. Without it, members would admit every client with a
  /// certificate of the members' CA.
  public boolean keepsClientCa() {
    TlsSpec.Client asked = stated.clientTLS();
    return (asked.source() == TlsSpec.Source.SECRET
            || asked.source() == TlsSpec.Source.CERT_MANAGER)
        && asked.clientAuth() != TlsSpec.ClientAuth.NONE
        && asked.clientCASecretRef() == null
        && kept.clientTLS().clientCASecretRef() != null;
  }

  /// Whether the operator manages authentication although the spec has no `auth`.
  public boolean keepsAuth() {
    return stated.auth() == null && kept.auth() != null;
  }

  /// The record of a cluster that has none yet. It has no earlier settings to go back to.
  public AccessRecord firstRecord() {
    Access effective = effective();
    return record(effective.clientTLS(), effective.auth());
  }

  /// Authentication that is off is not kept, or it would be turned off in data that is restored
  /// later.
  public AccessRecord record(TlsSpec.Client tls, @Nullable AuthSpec auth) {
    return new AccessRecord(
        new Access(tls, auth != null && auth.enabled() ? auth : null),
        keepsTls() || keepsClientCa() || keepsAuth());
  }

  /// What the TLS asks of clients; null for plaintext.
  public static TlsSpec.@Nullable ClientAuth level(TlsSpec.Client tls) {
    return tls.source() == TlsSpec.Source.NONE ? null : tls.clientAuth();
  }

  /// The strictest constant comes first, and null is plaintext.
  public static boolean isStricter(
      TlsSpec.@Nullable ClientAuth one, TlsSpec.@Nullable ClientAuth other) {
    return one != null && (other == null || one.compareTo(other) < 0);
  }

  /// The same TLS, asking clients for at least this much.
  static TlsSpec.Client atLeast(TlsSpec.Client tls, TlsSpec.ClientAuth least) {
    return isStricter(least, level(tls))
        ? edit(level(tls) == null ? CLOSED : tls, json -> json.put("clientAuth", least.text()))
        : tls;
  }

  static TlsSpec.Client edit(TlsSpec.Client tls, Consumer<ObjectNode> change) {
    ObjectNode json = JSON.convertValue(tls, ObjectNode.class);
    change.accept(json);
    return Defaults.apply(json, TlsSpec.Client.class);
  }
}
