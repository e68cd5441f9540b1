package io.kvorum.operator;

import io.fabric8.kubernetes.api.model.coordination.v1.Lease;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.extended.leaderelection.LeaderCallbacks;
import io.javaoperatorsdk.operator.Operator;
import io.javaoperatorsdk.operator.api.config.ConfigurationServiceOverrider;
import io.javaoperatorsdk.operator.api.config.LeaderElectionConfigurationBuilder;
import io.kvorum.node.net.limits.CpuLimit;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Leader election among operator replicas, through a Lease.
///
/// An operator that loses the Lease exits immediately. One that is stopped releases it, so that the
/// next leader need not wait for it to expire. It does so only after its reconciliations have
/// finished, or two operators would be active.
public final class LeaderElection {

  private static final Logger LOG = LoggerFactory.getLogger(LeaderElection.class);

  static final String LEASE = "kvorum-operator";

  /// Under a small CPU limit a restart takes minutes, so a short stall must not cause one. Other
  /// replicas read the duration from the Lease, which holds whole seconds.
  static final Duration LEASE_DURATION = Duration.ofSeconds(CpuLimit.OF_PROCESS.stretch(15));

  private static final Duration RENEW_DEADLINE =
      Duration.ofSeconds(CpuLimit.OF_PROCESS.stretch(10));
  private static final Duration RETRY_PERIOD = Duration.ofSeconds(2);

  private final KubernetesClient client;
  private final OperatorOptions options;
  private volatile boolean stopping;

  public LeaderElection(KubernetesClient client, OperatorOptions options) {
    this.client = client;
    this.options = options;
  }

  public void configure(ConfigurationServiceOverrider overrider) {
    if (options.electLeader()) {
      overrider.withLeaderElectionConfiguration(
          LeaderElectionConfigurationBuilder.aLeaderElectionConfiguration(LEASE)
              .withLeaseNamespace(options.leaseNamespace())
              .withIdentity(options.identity())
              .withLeaseDuration(LEASE_DURATION)
              .withRenewDeadline(RENEW_DEADLINE)
              .withRetryPeriod(RETRY_PERIOD)
              .withLeaderCallbacks(new LeaderCallbacks(this::won, this::lost, _ -> {}))
              .build());
    }
  }

  private void won() {
    LOG.info("operator {} is now the leader", options.identity());
  }

  private void lost() {
    if (!stopping) {
      LOG.error("operator {} lost the Lease {} and is exiting", options.identity(), LEASE);
      Runtime.getRuntime().halt(1);
    }
  }

  /// Stops the operator, and then releases the Lease if this replica holds it.
  public void stop(Operator operator) {
    stopping = true;
    ExecutorService passes =
        operator.getConfigurationService().getExecutorServiceManager().reconcileExecutorService();
    operator.stop();
    if (options.electLeader() && passes.isTerminated()) {
      release();
    }
  }

  /// Uses optimistic locking, because another replica may have acquired the Lease.
  private void release() {
    try {
      Lease lease = client.leases().inNamespace(options.leaseNamespace()).withName(LEASE).get();
      if (lease != null && options.identity().equals(lease.getSpec().getHolderIdentity())) {
        lease.getSpec().setHolderIdentity(null);
        client.resource(lease).update();
        LOG.info("operator {} released the Lease", options.identity());
      }
    } catch (KubernetesClientException e) {
      LOG.warn("could not release the Lease, so it will expire: {}", e.getMessage());
    }
  }

  /// Whether a replica holds the Lease, by this machine's clock.
  boolean hasLeader() {
    if (!options.electLeader()) {
      return false;
    }
    var leases = client.leases().inNamespace(options.leaseNamespace());
    return Optional.ofNullable(leases.withName(LEASE).get())
        .map(Lease::getSpec)
        .filter(lease -> lease.getHolderIdentity() != null && lease.getRenewTime() != null)
        .map(lease -> lease.getRenewTime().toInstant().plusSeconds(lease.getLeaseDurationSeconds()))
        .filter(Instant.now()::isBefore)
        .isPresent();
  }

  /// The UID of the Lease, which outlives the operator; empty without leader election or a Lease.
  Optional<String> leaseUid() {
    if (!options.electLeader()) {
      return Optional.empty();
    }
    var leases = client.leases().inNamespace(options.leaseNamespace());
    return Optional.ofNullable(leases.withName(LEASE).get())
        .map(lease -> lease.getMetadata().getUid());
  }
}
