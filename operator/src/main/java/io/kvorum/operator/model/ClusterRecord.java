package io.kvorum.operator.model;

import io.kvorum.crds.ApiName;
import io.kvorum.crds.TlsSpec;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// What the operator must remember of a cluster. It is stored in a StoreState, as JSON with these
/// names.
///
/// Invariants: `bootstrapped` never becomes false again, only a recovery changes `clusterId`, and
/// `lastSerial` never decreases. Only a record that 0.1.0 has written lacks `access`.
@RecordBuilder
public record ClusterRecord(
    boolean bootstrapped,
    @Nullable String clusterId,
    int lastSerial,
    @Nullable ChangeRecord change,
    @Nullable Replacement lastReplacement,
    @Nullable Instant lastFailedMove,
    long lastChangeId,
    DataOrigin origin,
    LastSeen lastSeen,
    @Nullable Hibernation hibernation,
    @Nullable AccessRecord access,
    @Nullable AccountsRecord accounts)
    implements ClusterRecordBuilder.With {
  public static final ClusterRecord NONE =
      new ClusterRecord(
          false, null, 0, null, null, null, 0, DataOrigin.NONE, LastSeen.NOTHING, null, null, null);

  public ClusterRecord {
    Objects.requireNonNull(origin, "origin");
    Objects.requireNonNull(lastSeen, "lastSeen");
  }

  /// The replacement of a member. It becomes the `lastReplacement` when that member has left, for
  /// the pause between replacements, for relapses and for the status.
  ///
  /// @param cordonedNodes the other voters' nodes that were cordoned when it began, if the member
  ///   had lost its own. Such nodes are being retired together.
  public record Replacement(
      String member, Instant at, String reason, Cause cause, List<String> cordonedNodes) {
    /// What was wrong when the replacement began.
    public enum Cause implements ApiName {
      FAILURE,
      DEGRADATION,
      /// Nothing was wrong with the member. It had to make way for an edit, a request, or a change
      /// of the nodes.
      DISPLACEMENT
    }

    /// A stored record lacks what is empty.
    public Replacement {
      cordonedNodes = Objects.requireNonNullElse(cordonedNodes, List.of());
    }
  }

  /// The hibernation of a cluster that has a backup schedule. It is forgotten when the cluster
  /// wakes.
  ///
  /// @param revision what the last backup must hold; null until a quorum has reported it
  /// @param stopsMembers whether the wait for that backup is over
  public record Hibernation(Instant since, @Nullable Long revision, boolean stopsMembers) {}

  /// What is needed when the members no longer respond.
  ///
  /// @param voters the number of voters in the last member list
  /// @param complete whether the cluster has had all its voters since it was created or woken
  /// @param podSettings the last settings with which a member worked
  /// @param canaries the members that may get unproven settings; see [Canary]
  /// @param clientTls the least that each member's next Pod asks of clients, as far as the spec
  ///   still does; no entry for plaintext
  /// @param highestRevision it is saved only without a quorum or before a hibernation, so that a
  ///   busy store costs no writes
  public record LastSeen(
      int voters,
      boolean complete,
      @Nullable String podSettings,
      List<String> canaries,
      Map<String, TlsSpec.ClientAuth> clientTls,
      long highestRevision) {
    public static final LastSeen NOTHING = new LastSeen(0, false, null, List.of(), Map.of(), 0);

    /// A stored record lacks what is empty.
    public LastSeen {
      canaries = Objects.requireNonNullElse(canaries, List.of());
      clientTls = Objects.requireNonNullElse(clientTls, Map.of());
    }

    public LastSeen withCanary(String member) {
      List<String> all = Stream.concat(canaries.stream(), Stream.of(member)).toList();
      return new LastSeen(voters, complete, podSettings, all, clientTls, highestRevision);
    }

    public LastSeen withHighestRevision(long revision) {
      return new LastSeen(voters, complete, podSettings, canaries, clientTls, revision);
    }

    public LastSeen withClientTls(String member, TlsSpec.ClientAuth auth) {
      var all = new TreeMap<>(clientTls);
      all.put(member, auth);
      return new LastSeen(voters, complete, podSettings, canaries, all, highestRevision);
    }
  }

  /// The record once the cluster is bootstrapped. With another ID it forgets the highest revision.
  public ClusterRecord formed(@Nullable String id) {
    LastSeen seen = Objects.equals(id, clusterId) ? lastSeen : lastSeen.withHighestRevision(0);
    return with().bootstrapped(true).clusterId(id).lastSeen(seen).build();
  }

  public ClusterRecord begin(Change plan, Instant now, String reason) {
    long id = lastChangeId + 1;
    return withLastChangeId(id).withChange(new ChangeRecord(id, now, reason, plan));
  }

  public ClusterRecord finished() {
    return withChange(null);
  }

  /// The record with this access, unless it has one.
  public ClusterRecord keepingAtFirst(AccessRecord first) {
    return access == null ? withAccess(first) : this;
  }

  public ClusterRecord restoring(RestoreRecord restore) {
    return withOrigin(
        new DataOrigin(
            restore,
            origin.recovery(),
            origin.lastRecovery(),
            origin.importStage(),
            origin.fenced(),
            origin.source()));
  }

  public ClusterRecord recovering(@Nullable RecoveryRecord recovery) {
    return withOrigin(
        new DataOrigin(
            origin.restore(),
            recovery,
            origin.lastRecovery(),
            origin.importStage(),
            origin.fenced(),
            origin.source()));
  }

  public ClusterRecord recovered(RecoveryRecord recovery) {
    return withOrigin(
        new DataOrigin(origin.restore(), null, recovery, null, origin.fenced(), origin.source()));
  }

  public ClusterRecord withSource(@Nullable SourceRecord source) {
    return withOrigin(origin.withSource(source));
  }
}
