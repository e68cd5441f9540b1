package io.kvorum.node.standby;

import io.kvorum.node.proto.etcd.LeaseTimeToLiveResponse;
import io.kvorum.node.proto.mvcc.KeyValue;
import io.kvorum.node.proto.standby.CopiedAccounts;
import io.kvorum.node.proto.standby.CopiedLeases;
import io.kvorum.node.proto.standby.CopiedPart;
import io.kvorum.node.proto.standby.StandbyState;
import io.kvorum.node.proto.standby.UpdateStandbyRequest;
import io.kvorum.node.standby.KeyComparison.Divergence;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The follower's work on one connection: it compares, and copies changes, leases, users and
/// compactions. Each method does a bounded share.
final class Copier {
  /// A new connection appends nothing until all keys are compared, or this time is over. A large
  /// store would otherwise fall behind the source's compactions.
  private static final long HOLD_MILLIS = 10_000;

  /// Bounds one request.
  private static final int MAX_LEASES = 5_000;

  private static final int LEASES_AT_ONCE = 16;

  static final long SHARE_MILLIS = 200;

  /// Of a store that has never had a user or a role.
  private static final Stores.AuthVersion NO_ACCOUNTS = new Stores.AuthVersion(false, 1, true);

  /// Sends an update for the standby's current version.
  interface Sender {
    /// It also fails if the version has changed.
    void send(UpdateStandbyRequest.Builder update) throws StoreFailure, Divergence;
  }

  /// The source had this revision at this time.
  private record Mark(long revision, long at, long unixMillis) {}

  private record PendingAccounts(Stores.AuthVersion version, Stores.Download download) {}

  final AgentState.Copy copy = new AgentState.Copy();
  private final Stores stores;
  private final Stores.Source source;
  private final Sender sender;

  /// The TTLs that the source has told.
  private final Map<Long, Long> ttls = new HashMap<>();

  private final List<KeyValue> uncompared = new ArrayList<>();
  private boolean hasOverlap;
  private KeyComparison comparison;
  private long comparedMillis;
  private boolean doubtsKeylessLeases;
  private @Nullable Mark mark;
  private Stores.@Nullable AuthVersion copiedAccounts;
  private @Nullable PendingAccounts pendingAccounts;

  /// The standby's is higher if the source was restored.
  private long copiedAuthRevision;

  Copier(Stores stores, Stores.Source source, Sender sender) {
    this.stores = stores;
    this.source = source;
    this.sender = sender;
    comparison = new KeyComparison(source, stores.target());
  }

  /// A cut-over begins, and compares all keys again.
  void prepare() {
    comparison = new KeyComparison(source, stores.target());
    copy.hasKeys = false;
    copy.isClose = false;
    copy.v2Obstacle = Optional.empty();
    fenced(0);
  }

  void fenced(long lastRevision) {
    copy.lastRevision = lastRevision;
    copy.hasLeases = false;
    copy.hasAccounts = false;
    copy.hasSuspectAccounts = false;
    pendingAccounts = lastRevision == 0 ? pendingAccounts : null;
    doubtSilentChanges();
  }

  /// Only another snapshot shows whether a password of etcd 3.4 has changed. No event shows that a
  /// lease without keys was granted again.
  private void doubtSilentChanges() {
    doubtsKeylessLeases = true;
    if (copiedAccounts != null && !copiedAccounts.coversPasswords()) {
      copiedAccounts = null;
    }
  }

  /// The source had this revision at or after these times.
  void polled(long revision, long at, long unixMillis) {
    copy.isClose &= mark == null;
    mark = mark == null ? new Mark(revision, at, unixMillis) : mark;
  }

  void reached(long revision) {
    if (mark != null && revision >= mark.revision()) {
      copy.completeUnixMillis = mark.unixMillis();
      copy.isClose = stores.now() - mark.at() <= 2 * AgentRules.HEARTBEAT;
      mark = null;
    }
  }

  void compare(long revision) throws StoreFailure, Divergence {
    if (copy.hasKeys) {
      comparison = new KeyComparison(source, stores.target());
      copy.hasKeys = false;
      doubtSilentChanges();
    }
    long began = stores.now();
    try {
      comparison.comparePage(revision);
    } catch (StoreFailure e) {
      if (e.kind() != StoreFailure.Kind.COMPACTED || e.side() != StoreFailure.Side.SOURCE) {
        throw e;
      }
      // The watch may still have what leads to a revision that can be compared.
      copy.mayAppend = copy.mayAppend || findsCommonOrigin(revision, false);
      return;
    }
    comparedMillis += Math.min(stores.now() - began, SHARE_MILLIS);
    copy.hasKeys = comparison.isDone();
    if (copy.hasKeys) {
      copy.v2Obstacle = source.v2Obstacle();
    }
    copy.comparedPercent = copy.hasKeys ? 0 : comparison.percent();
    // Leases and users come last, so that few are left for the time of a fence.
    copy.hasLeases &= !copy.hasKeys;
    copy.hasAccounts &= !copy.hasKeys;
    copy.isVerified |= copy.hasKeys;
    copy.mayAppend |= copy.hasKeys || comparedMillis >= HOLD_MILLIS;
  }

  boolean findsCommonOrigin(long revision, boolean checksAll) throws StoreFailure, Divergence {
    return comparison.findsCommonOrigin(revision, checksAll);
  }

  void append(ChangeQueue queue, long revision) throws StoreFailure, Divergence {
    queue.fill(revision);
    ChangeQueue.Batch batch = queue.next().orElse(null);
    copy.hasBacklog = batch != null && queue.isFull();
    copy.isStaging = queue.isStaging();
    if (!compareOverlap(queue) || batch == null) {
      return;
    }
    // A lease that gets a key may have been granted again, with another TTL.
    batch.part().getChangesList().forEach(change -> ttls.remove(change.getLease()));
    if (batch.isLast()) {
      sender.send(UpdateStandbyRequest.newBuilder().setAppend(batch.part()));
    } else {
      sender.send(UpdateStandbyRequest.newBuilder().setStage(batch.part()));
      queue.staged(batch.part());
      copy.isStaging = true;
    }
  }

  /// A restored source may have the same keys by other changes. Returns false if some are left.
  private boolean compareOverlap(ChangeQueue queue) throws StoreFailure, Divergence {
    if (!hasOverlap) {
      uncompared.addAll(queue.overlap());
      hasOverlap = !uncompared.isEmpty();
    }
    for (long end = stores.now() + SHARE_MILLIS; !uncompared.isEmpty() && stores.now() < end; ) {
      KeyValue last = uncompared.getLast();
      comparison.compareChange(last);
      // A read shows only the last change of a key in a transaction.
      uncompared.removeIf(each ->
          each.getModRevision() == last.getModRevision() && each.getKey().equals(last.getKey()));
    }
    return uncompared.isEmpty();
  }

  /// The order among the changes does not matter: the standby ends no lease that has keys.
  void copyLeases() throws StoreFailure, Divergence {
    copy.hasLeases = false;
    long began = stores.now();
    StandbyState standby = stores.target().get(true);
    Map<Long, Long> present = standby.getLeasesMap();
    if (doubtsKeylessLeases) {
      ttls.keySet().retainAll(new LinkedHashSet<>(standby.getLeasesWithKeysList()));
      doubtsKeylessLeases = false;
    }
    var living = new LinkedHashSet<>(source.leases());
    ttls.keySet().retainAll(living);
    // Long lists must not take most of the time.
    long end = stores.now() + Math.max(SHARE_MILLIS, stores.now() - began);
    askLeases(stores, source, living.stream().filter(id -> !ttls.containsKey(id)).toList(), end)
        .forEach((id, answer) -> ttls.put(id, answer.getGrantedTTL()));
    var changes = new LinkedHashMap<Long, Long>();
    for (long id : living) {
      long ttl = ttls.getOrDefault(id, 0L);
      if (ttl > 0 && ttl != present.getOrDefault(id, 0L)) {
        changes.put(id, ttl);
      }
    }
    present.keySet().stream().filter(id -> !living.contains(id)).forEach(id -> changes.put(id, 0L));
    sendLeases(sender, changes);
    copy.hasLeases = ttls.size() == living.size();
    // A lease without a TTL was ending, and may be granted again.
    if (copy.hasLeases) {
      ttls.values().removeIf(ttl -> ttl <= 0);
    }
  }

  /// Asks the source for as many of these leases as it answers before the time `end`.
  static Map<Long, LeaseTimeToLiveResponse> askLeases(
      Stores stores, Stores.Source source, List<Long> ids, long end) throws StoreFailure {
    var answers = new LinkedHashMap<Long, LeaseTimeToLiveResponse>();
    for (int at = 0; at < ids.size() && stores.now() < end; ) {
      for (LeaseTimeToLiveResponse answer :
          source.timesToLive(ids.subList(at, Math.min(ids.size(), at + LEASES_AT_ONCE)))) {
        answers.put(ids.get(at++), answer);
      }
    }
    return answers;
  }

  static void sendLeases(Sender sender, Map<Long, Long> ttls) throws StoreFailure, Divergence {
    var part = CopiedLeases.newBuilder();
    int left = ttls.size();
    for (Map.Entry<Long, Long> ttl : ttls.entrySet()) {
      part.putTtls(ttl.getKey(), ttl.getValue());
      if (--left % MAX_LEASES == 0) {
        sender.send(UpdateStandbyRequest.newBuilder().setLeases(part));
        part.clear();
      }
    }
  }

  void copyAccounts(StandbyState standby, int partBytes) throws StoreFailure, Divergence {
    if (pendingAccounts == null) {
      Stores.AuthVersion version = source.authVersion();
      copy.authFingerprint = version.fingerprint();
      // A restored source may have the standby's auth revision with other users.
      copy.hasAccounts =
          version.equals(copiedAccounts)
              || (version.equals(NO_ACCOUNTS) && standby.getAuthRevision() == version.revision());
      pendingAccounts =
          copy.hasAccounts ? null : new PendingAccounts(version, source.downloadAccounts());
      return;
    }
    PendingAccounts pending = pendingAccounts;
    CopiedAccounts accounts = pending.download().result().orElse(null);
    copy.hasSuspectAccounts =
        accounts != null
            && copy.lastRevision != 0
            && Phases.fenceExposesUsers(standby)
            && (accounts.getRevision() > copiedAuthRevision || !accounts.getEnabled());
    if (accounts != null && !copy.hasSuspectAccounts) {
      sendAccounts(accounts, partBytes);
      copiedAccounts = pending.version();
      copiedAuthRevision = accounts.getRevision();
      pendingAccounts = null;
      // Behind the fence the version is read once more. Before it, that could download for ever.
      copy.hasAccounts = copy.lastRevision == 0;
    }
  }

  private void sendAccounts(CopiedAccounts accounts, int partBytes)
      throws StoreFailure, Divergence {
    List<CopiedPart> each =
        Stream.concat(
                accounts.getLast().getUsersList().stream()
                    .map(user -> CopiedPart.newBuilder().addUsers(user).build()),
                accounts.getLast().getRolesList().stream()
                    .map(role -> CopiedPart.newBuilder().addRoles(role).build()))
            .toList();
    var part = CopiedPart.newBuilder();
    int bytes = 0;
    for (CopiedPart account : each) {
      if (bytes > partBytes) {
        sender.send(UpdateStandbyRequest.newBuilder().setStage(part));
        part = CopiedPart.newBuilder().setIndex(part.getIndex() + 1);
        bytes = 0;
      }
      part.mergeFrom(account);
      bytes += account.getSerializedSize();
    }
    sender.send(UpdateStandbyRequest.newBuilder().setAccounts(accounts.toBuilder().setLast(part)));
  }

  void copyCompaction(StandbyState standby) throws StoreFailure, Divergence {
    long copied = Math.max(1, standby.getCompactRevision());
    long kept = KeyComparison.firstKept(source, copied, standby.getRevision());
    if (kept > copied) {
      sender.send(UpdateStandbyRequest.newBuilder().setCompactRevision(kept));
    }
  }
}
