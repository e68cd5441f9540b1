package io.kvorum.operator.pods;

import io.kvorum.operator.plan.Naming;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/// Peer traffic or client traffic. Each has its own certificates, so that a client cannot
/// impersonate a member.
public enum Plane {
  PEER,
  CLIENT;

  public String text() {
    return name().toLowerCase(Locale.ROOT);
  }

  public int port() {
    return this == PEER ? Naming.PEER_PORT : Naming.CLIENT_PORT;
  }

  /// The name of one of the plane's Secrets, such as `demo-peer-ca`.
  public String secret(Naming naming, String what) {
    return naming.cluster() + "-" + text() + "-" + what;
  }

  /// The Secret that members mount. Only the operator writes it, whatever the certificate source.
  public String bundle(Naming naming) {
    return secret(naming, "bundle");
  }

  /// The CN of the members' certificate. The operator presents the client plane's certificate, and
  /// only root may change membership when authentication is enabled.
  public String commonName() {
    return this == CLIENT ? "root" : "member";
  }

  /// The DNS names that the members' certificate must include.
  public List<String> hosts(Naming naming) {
    var hosts = new ArrayList<>(List.of(naming.host("*"), naming.host("*") + ".cluster.local"));
    if (this == CLIENT) {
      String service = naming.clientService() + "." + naming.namespace();
      // localhost is for kubectl port-forward.
      hosts.addAll(
          List.of(
              naming.clientService(),
              service,
              service + ".svc",
              service + ".svc.cluster.local",
              "localhost"));
    }
    return hosts;
  }
}
