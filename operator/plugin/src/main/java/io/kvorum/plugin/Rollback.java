package io.kvorum.plugin;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.kvorum.plugin.RollbackPlan.Patch;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/// Carries out a [RollbackPlan]. It may be killed at any point, and planned again.
///
/// Invariant: etcd starts only when no member of the StoreCluster runs, and only from a snapshot
/// that was taken behind the fence. That holds whoever scales it up, because its data directories
/// are blocked before the clients are handed over.
record Rollback(Calls calls, PrintWriter out) {
  /// The data may have this part of etcd's quota. It may grow between the rehearsal and the fence.
  private static final double REHEARSAL_FILL = 0.9;

  private static final double FINAL_FILL = 0.95;

  /// What a rollback asks of Kubernetes.
  interface Calls {
    void patch(Patch patch, boolean isDryRun);

    /// Returns when all have succeeded.
    void run(List<Pod> pods) throws InterruptedException;

    String log(Pod pod, String container);

    /// Returns when the rollback's Pods are gone.
    void deletePods() throws InterruptedException;

    void awaitStoreStopped() throws InterruptedException;

    void awaitEtcdReady(int replicas) throws InterruptedException;
  }

  void perform(RollbackPlan plan) throws InterruptedException {
    RollbackPlan.Copy copy = plan.copy();
    RollbackPlan.Start start = plan.start();
    if (copy != null && start != null) {
      out.println("1. Testing a restore, while the cluster takes writes");
      calls.deletePods();
      tryPatches(copy, start);
      List<String> users = restore(copy.rehearsal(), (long) (REHEARSAL_FILL * copy.quotaBytes()));
      try {
        out.println(
            "2. Fencing the cluster, and restoring into %s on each claim"
                .formatted(plan.directory()));
        handOver(copy, start, users);
      } catch (PluginException | KubernetesClientException e) {
        out.println(
            "The cluster may be fenced. Run this again, or cancel as docs/run/migration-rollback.md says.");
        throw e;
      }
    }
    if (start != null) {
      calls.awaitStoreStopped();
      out.println("4. Moving etcd's old data aside, and starting it");
      calls.deletePods();
      calls.patch(start.begin(), false);
      calls.run(start.replace());
      calls.patch(start.scaleUp(), false);
      calls.patch(start.finish(), false);
    }
    calls.awaitEtcdReady(plan.replicas());
    calls.deletePods();
    out.println(
        "etcd is back. Its old data is in %s on each claim."
            .formatted(RollbackPods.aside(plan.directory())));
  }

  private void handOver(RollbackPlan.Copy copy, RollbackPlan.Start start, List<String> users)
      throws InterruptedException {
    // Changes of users pass the fence, so the snapshots could differ.
    if (!restore(copy.restore(), (long) (FINAL_FILL * copy.quotaBytes())).equals(users)) {
      throw new PluginException("users or roles have changed meanwhile; run this again");
    }
    // This also shows that nobody has scaled etcd up before its directories were blocked.
    tryPatches(copy, start);
    out.println("3. Stopping the cluster");
    // The Services change first, so that no client logs in at a member that is about to stop.
    copy.handOver().forEach(patch -> calls.patch(patch, false));
  }

  private void tryPatches(RollbackPlan.Copy copy, RollbackPlan.Start start) {
    copy.handOver().forEach(patch -> calls.patch(patch, true));
    calls.patch(start.scaleUp(), true);
  }

  /// Returns the revision of the users, as each Pod has seen it.
  private List<String> restore(List<Pod> pods, long maxBytes) throws InterruptedException {
    calls.run(pods);
    var users = new ArrayList<String>();
    for (Pod pod : pods) {
      long bytes = Long.parseLong(number(pod, RollbackPods.SIZE, "totalSize"));
      if (bytes > maxBytes) {
        throw new PluginException(
            "the data has %d bytes, and etcd's quota leaves room for %d; raise its quota-backend-bytes"
                .formatted(bytes, maxBytes));
      }
      users.add(number(pod, RollbackPods.USERS, "AuthRevision"));
    }
    return users;
  }

  private String number(Pod pod, String container, String field) {
    return Pattern.compile(field + "\"?: ?(\\d+)")
        .matcher(calls.log(pod, container))
        .results()
        .map(found -> found.group(1))
        .findFirst()
        .orElseThrow(() ->
            new PluginException(
                "the log of Pod %s has no %s; run this again"
                    .formatted(PluginClient.name(pod), field)));
  }
}
