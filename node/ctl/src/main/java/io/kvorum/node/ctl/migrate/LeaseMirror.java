package io.kvorum.node.ctl.migrate;

import io.grpc.stub.StreamObserver;
import io.kvorum.node.ctl.client.Client;
import io.kvorum.node.ctl.client.RemoteStore;
import io.kvorum.node.ctl.console.CtlFailure;
import io.kvorum.node.proto.etcd.LeaseGrantRequest;
import io.kvorum.node.proto.etcd.LeaseGrpc;
import io.kvorum.node.proto.etcd.LeaseKeepAliveRequest;
import io.kvorum.node.proto.etcd.LeaseKeepAliveResponse;
import io.kvorum.node.proto.etcd.LeaseLeasesRequest;
import io.kvorum.node.proto.etcd.LeaseRevokeRequest;
import io.kvorum.node.proto.etcd.LeaseStatus;
import io.kvorum.node.proto.etcd.LeaseTimeToLiveRequest;
import io.kvorum.node.proto.etcd.LeaseTimeToLiveResponse;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/// Keeps the source's leases alive in the target, under the same IDs, during a migration.
///
/// A lease must not expire in the target first, or its keys would be deleted too early. So all
/// leases are renewed, and one that ended in the source is revoked after the deletion of its keys
/// has been applied. At the cutover every lease has its full TTL, as after a leader change.
final class LeaseMirror implements AutoCloseable {

  private static final Duration TICK = Duration.ofMillis(250);

  /// The timeout for the responses to a round of renewals.
  private static final Duration ANSWERS_MAX = Duration.ofSeconds(3);

  /// The TTL for a lease that ended before its TTL could be read. It will be revoked soon.
  private static final long ENDED_TTL_SECONDS = 60;

  /// The target's copy of one lease.
  private static final class Copy {
    private final long seconds;
    private volatile long renewedNanos = System.nanoTime();

    Copy(long seconds) {
      this.seconds = seconds;
    }

    boolean isDue(long now) {
      return now - renewedNanos >= TimeUnit.SECONDS.toNanos(seconds) / 3;
    }
  }

  private final Client source;
  private final Client target;
  private final boolean remainingOnly;
  private final Map<Long, Copy> copies = new ConcurrentHashMap<>();

  /// Leases that ended in the source, each with a source revision that includes their deletions.
  private final Map<Long, Long> ended = new TreeMap<>();

  private final Thread renewer;

  /// @param remainingOnly whether to grant the remaining TTL instead of the full one
  LeaseMirror(Client source, Client target, boolean remainingOnly) {
    this.source = source;
    this.target = target;
    this.remainingOnly = remainingOnly;
    Client renewals = target.sharing();
    renewer = Thread.ofVirtual().start(() -> renewForever(renewals));
  }

  int count() {
    return copies.size();
  }

  /// Copies all of the source's leases that the target lacks.
  void copyAll() throws CtlFailure, IOException {
    Set<Long> wanted = list(source);
    for (long id : list(target)) {
      long seconds = timeToLive(target, id, false).getGrantedTTL();
      if (seconds > 0) {
        copies.putIfAbsent(id, new Copy(seconds));
      }
    }
    for (long id : wanted) {
      ensure(id);
    }
  }

  /// Makes sure that the target has a lease that is about to be used.
  void ensure(long id) throws CtlFailure, IOException {
    if (id == 0 || copies.containsKey(id)) {
      return;
    }
    LeaseTimeToLiveResponse found = timeToLive(source, id, false);
    long seconds = remainingOnly ? found.getTTL() : found.getGrantedTTL();
    if (found.getTTL() < 0) {
      seconds = ENDED_TTL_SECONDS;
    }
    grant(id, Math.max(1, seconds));
  }

  private void grant(long id, long seconds) throws CtlFailure, IOException {
    var request = LeaseGrantRequest.newBuilder().setID(id).setTTL(seconds).build();
    try {
      var _ = target.read(LeaseGrpc.getLeaseGrantMethod(), request);
    } catch (CtlFailure e) {
      if (!e.text().equals("etcdserver: lease already exists")) {
        throw e;
      }
    }
    copies.put(id, new Copy(seconds));
  }

  /// Grants new leases, and revokes ended ones whose deletions have been applied.
  ///
  /// @param everything whether leases without keys are copied, too
  /// @param applied the last source revision applied to the target
  /// @param from the source, asked for its revision
  void sync(boolean everything, long applied, RemoteStore from) throws CtlFailure, IOException {
    Set<Long> living = list(source);
    if (everything) {
      for (long id : living) {
        ensure(id);
      }
    }
    List<Long> missing = new ArrayList<>(copies.keySet());
    missing.removeIf(living::contains);
    for (long id : missing) {
      // The list may come from a stale member. TimeToLive is answered by the leader.
      if (!ended.containsKey(id) && timeToLive(source, id, false).getTTL() < 0) {
        ended.put(id, from.revision());
      }
    }
    Iterator<Map.Entry<Long, Long>> waiting = ended.entrySet().iterator();
    while (waiting.hasNext()) {
      Map.Entry<Long, Long> lease = waiting.next();
      if (applied >= lease.getValue() && maybeRevoke(lease.getKey())) {
        waiting.remove();
      }
    }
  }

  /// Revokes an ended lease unless the source granted it again. False if it still has keys.
  private boolean maybeRevoke(long id) throws CtlFailure, IOException {
    if (timeToLive(source, id, false).getTTL() >= 0) {
      return true;
    }
    if (timeToLive(target, id, true).getKeysCount() > 0) {
      return false;
    }
    copies.remove(id);
    var request = LeaseRevokeRequest.newBuilder().setID(id).build();
    try {
      var _ = target.read(LeaseGrpc.getLeaseRevokeMethod(), request);
    } catch (CtlFailure e) {
      if (!e.text().equals("etcdserver: requested lease not found")) {
        throw e;
      }
    }
    return true;
  }

  /// Renews only those leases from now on that still have time in the source. False if none has.
  boolean keepLiving() throws CtlFailure, IOException {
    for (long id : List.copyOf(copies.keySet())) {
      if (timeToLive(source, id, false).getTTL() <= 0) {
        copies.remove(id);
      }
    }
    return !copies.isEmpty();
  }

  static Set<Long> list(Client client) throws CtlFailure, IOException {
    var ids = new TreeSet<Long>();
    for (LeaseStatus lease :
        client
            .read(LeaseGrpc.getLeaseLeasesMethod(), LeaseLeasesRequest.getDefaultInstance())
            .getLeasesList()) {
      ids.add(lease.getID());
    }
    return ids;
  }

  static LeaseTimeToLiveResponse timeToLive(Client client, long id, boolean keys)
      throws CtlFailure, IOException {
    var request = LeaseTimeToLiveRequest.newBuilder().setID(id).setKeys(keys).build();
    return client.read(LeaseGrpc.getLeaseTimeToLiveMethod(), request);
  }

  private void renewForever(Client renewals) {
    while (!Thread.currentThread().isInterrupted()) {
      LockSupport.parkNanos(TICK.toNanos());
      long now = System.nanoTime();
      var due = new ArrayList<Long>();
      copies.forEach((id, copy) -> {
        if (copy.isDue(now)) {
          due.add(id);
        }
      });
      if (!due.isEmpty() && !renew(renewals, due)) {
        renewals.next();
      }
    }
  }

  /// Renews leases over one stream. Returns false if a response is missing.
  private boolean renew(Client renewals, List<Long> due) {
    var answers = new CountDownLatch(due.size());
    StreamObserver<LeaseKeepAliveRequest> requests =
        LeaseGrpc.newStub(renewals.stream())
            .leaseKeepAlive(
                new StreamObserver<>() {
                  @Override
                  public void onNext(LeaseKeepAliveResponse response) {
                    renewed(response);
                    answers.countDown();
                  }

                  @Override
                  public void onError(Throwable error) {
                    while (answers.getCount() > 0) {
                      answers.countDown();
                    }
                  }

                  @Override
                  public void onCompleted() {
                    onError(new IllegalStateException("the keep-alive stream was closed"));
                  }
                });
    for (long id : due) {
      requests.onNext(LeaseKeepAliveRequest.newBuilder().setID(id).build());
    }
    try {
      boolean answered = answers.await(ANSWERS_MAX.toMillis(), TimeUnit.MILLISECONDS);
      requests.onCompleted();
      return answered;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      requests.onCompleted();
      return true;
    }
  }

  /// Forgets a lease that the target has lost, so that its next use grants it again.
  private void renewed(LeaseKeepAliveResponse response) {
    if (response.getTTL() <= 0) {
      copies.remove(response.getID());
      return;
    }
    Copy copy = copies.get(response.getID());
    if (copy != null) {
      copy.renewedNanos = System.nanoTime();
    }
  }

  @Override
  public void close() {
    renewer.interrupt();
  }
}
