package io.kvorum.operator.objects;

import io.fabric8.kubernetes.api.model.Probe;
import io.fabric8.kubernetes.api.model.ProbeBuilder;
import io.kvorum.operator.model.Naming;
import io.kvorum.operator.model.Plane;

/// The startup, liveness and readiness probes of a member.
///
/// Liveness checks only the process, because a restart does not help a member that lacks a quorum.
/// Readiness checks the quorum. Early versions of upstream etcd have no `/livez` and `/readyz`, so
/// they get a TCP probe and `/health`. The kubelet cannot present a client certificate, so with
/// client TLS the probes use the metrics port. A full store stays ready, for reads and deletions.
final class Probes {

  /// Seconds a member may take to replay its log or fetch a snapshot before it counts as stuck.
  private static final int START_LIMIT_SECONDS = 900;

  private final ClusterSettings settings;

  Probes(ClusterSettings settings) {
    this.settings = settings;
  }

  Probe startup() {
    return probe("/livez", Naming.PEER_PORT)
        .withPeriodSeconds(1)
        .withTimeoutSeconds(2)
        .withFailureThreshold(START_LIMIT_SECONDS * settings.sizeFactor())
        .build();
  }

  Probe liveness() {
    return probe("/livez", Naming.PEER_PORT)
        .withPeriodSeconds(10)
        .withTimeoutSeconds(5)
        .withFailureThreshold(6)
        .build();
  }

  /// A degraded member fails at once, and must be out of the Service when it drains its clients
  /// four seconds later. Without a quorum each probe waits, so the Service lasts three timeouts.
  Probe readiness() {
    ProbeBuilder probe =
        settings.runsEtcd() ? http("/health?exclude=NOSPACE") : probe("/readyz", Naming.PEER_PORT);
    return probe
        .withPeriodSeconds(settings.runsEtcd() ? 2 : 1)
        .withTimeoutSeconds(settings.runsEtcd() ? 5 : 6)
        .withFailureThreshold(3)
        .build();
  }

  private ProbeBuilder probe(String path, int portOfUpstream) {
    return settings.runsEtcd()
        ? new ProbeBuilder().withNewTcpSocket().withNewPort(portOfUpstream).endTcpSocket()
        : http(path);
  }

  private ProbeBuilder http(String path) {
    int port = !settings.encrypts(Plane.CLIENT) ? Naming.CLIENT_PORT : Naming.METRICS_PORT;
    return new ProbeBuilder()
        .withNewHttpGet()
        .withPath(path)
        .withNewPort(port)
        .withScheme("HTTP")
        .endHttpGet();
  }
}
