package io.kvorum.operator.users;

import io.kvorum.crds.StoreUser;
import io.kvorum.node.net.users.ManagedUsers;
import io.kvorum.operator.model.AccountsRecord;
import io.kvorum.operator.model.ClusterRecord;
import io.kvorum.operator.model.Step;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/// Closes the members whose accounts may be older than the declared ones, and opens them again.
///
/// A member waits for the ID in an annotation of its Pod, which the kubelet reads at each start of
/// the container. It rejects clients until the store has that ID. The ID stays in the store, so a
/// later restart needs no operator.
///
/// A Pod of a store that is new, restored or down gets a new ID, because nobody knows what will
/// have changed when it runs. An existing Pod gets one only while the store is down, and the hash
/// of the [Declaration] is not the recorded one.
///
/// Members on adopted volumes also stay closed while the backups may have newer data.
///
/// A store is closed only as a whole. While one member admits clients, closing another keeps nobody
/// out. So a Pod that joins it gets no ID, and the others are opened at once.
public final class ClosingRules {
  private ClosingRules() {}

  /// What the members say about the store.
  public enum State {
    /// It has no leader that the operator can reach.
    DOWN,
    /// It has a leader, but no member admits clients.
    CLOSED,
    /// At least one member admits clients.
    SERVING
  }

  /// A Pod whose member has the admin port.
  ///
  /// @param awaited its annotation; empty if it has none
  /// @param isDown whether it is not ready, and may start again
  public record MemberPod(String name, String uid, String awaited, boolean isDown) {}

  /// How far the accounts have come, according to [AuthRules].
  public enum Progress {
    /// They were not read, or something is left to do.
    PENDING,
    /// The members that wait may admit clients.
    MAY_OPEN,
    /// The store is open, and its accounts are as declared.
    AGREED;

    /// How far a pass has come.
    ///
    /// @param step that of [AuthRules]
    /// @param areUsersCompared see [Comparison#isComplete]
    public static Progress of(AccountStep step, boolean isOpen, boolean areUsersCompared) {
      if (step instanceof AccountStep.Open) {
        return MAY_OPEN;
      }
      boolean isDone = step instanceof AccountStep.Report report && !report.waits();
      return isDone && isOpen && areUsersCompared ? AGREED : PENDING;
    }
  }

  /// One observation.
  ///
  /// @param newId a text that no store has
  public record Observed(
      State state, List<MemberPod> pods, Declaration declared, Progress progress, String newId) {}

  /// The IDs that these Pods wait for.
  public static Set<String> awaited(List<MemberPod> pods) {
    return pods.stream()
        .map(MemberPod::awaited)
        .filter(id -> !id.isEmpty())
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /// Whether a store admits the clients of members that wait for these IDs.
  public static boolean isOpen(ObservedAccounts seen, Set<String> awaited) {
    String ids = seen.store().role(ManagedUsers.AGREED_ROLE).getOwner();
    return !seen.closed() && awaited.stream().allMatch(ids::contains);
  }

  /// Whether a StoreUser must wait for the record to change before it gets its account. If it were
  /// deleted during an outage, the hash would be the recorded one again.
  public static boolean holdsBack(ClusterRecord record, StoredAccounts store, StoreUser user) {
    return AccountsRecord.of(record).agreed() != null && !store.isManaged(UserRules.name(user));
  }

  /// The step that is due. It comes before any change of the accounts.
  public static Optional<Step> next(ClusterRecord record, Observed seen) {
    if (!record.bootstrapped()) {
      return Optional.empty();
    }
    return seen.state() == State.DOWN ? close(record, seen) : open(record, seen);
  }

  private static Optional<Step> close(ClusterRecord record, Observed seen) {
    AccountsRecord accounts = AccountsRecord.of(record);
    if (!restrictsAccess(accounts, seen.declared()) || isAgreed(accounts, seen.declared())) {
      return Optional.empty();
    }
    String id = accounts.unusedId();
    // A Pod keeps its earlier IDs, because a member that the operator cannot see may wait for them.
    return seen.pods().stream()
        .filter(pod -> pod.isDown() && (id == null || !pod.awaited().endsWith(id)))
        .findFirst()
        .map(pod ->
            id == null
                ? accounts.agreeing(null, seen.newId()).saveIn(record, "members are to be closed")
                : new Step.CloseMember(
                    pod.name(),
                    pod.uid(),
                    pod.awaited(),
                    pod.awaited() + id,
                    "it will reject clients until the users are as declared"));
  }

  private static Optional<Step> open(ClusterRecord record, Observed seen) {
    AccountsRecord accounts = AccountsRecord.of(record);
    Set<String> awaited = awaited(seen.pods());
    String id = accounts.unusedId();
    if (id != null && awaited.stream().anyMatch(each -> each.contains(id))) {
      return save(record, accounts.agreeing(null, seen.newId()), "the closed members are back");
    }
    if (seen.progress() == Progress.AGREED) {
      return seen.declared().restrictsAccess()
          ? save(
              record,
              accounts.agreeing(seen.declared().hash(), id == null ? seen.newId() : id),
              "the users are as declared")
          : save(record, accounts.agreeing(null, null), "no access is restricted");
    }
    if (accounts.agreed() != null && !isAgreed(accounts, seen.declared())) {
      return save(record, accounts.agreeing(null, id), "the declared users have changed");
    }
    return seen.progress() == Progress.MAY_OPEN && !mayBeOutdated(record, seen)
        ? Optional.of(
            new Step.OpenStore(
                List.copyOf(awaited), "the members that wait for the users may admit clients"))
        : Optional.empty();
  }

  private static Optional<Step> save(ClusterRecord record, AccountsRecord next, String reason) {
    return next.equals(AccountsRecord.of(record))
        ? Optional.empty()
        : Optional.of(next.saveIn(record, reason));
  }

  /// The annotation of a Pod that is created now; empty if its member may serve at once.
  ///
  /// @param isRestart whether an edit restarts the member. That takes a store of one or two members
  ///   down, but must not close it if nothing else has changed
  public static Optional<String> ofNewPod(ClusterRecord record, Observed seen, boolean isRestart) {
    AccountsRecord accounts = AccountsRecord.of(record);
    Declaration declared = seen.declared();
    boolean waits =
        !record.bootstrapped()
            ? declared.awaitsAuth()
            : switch (seen.state()) {
              case DOWN ->
                  restrictsAccess(accounts, declared)
                      && !(isRestart && isAgreed(accounts, declared));
              case CLOSED -> declared.awaitsAuth() || !awaited(seen.pods()).isEmpty();
              case SERVING -> false;
            };
    // The new ID closes it even if the record is outdated, and the recorded one saves a step.
    return waits || mayBeOutdated(record, seen)
        ? Optional.of(seen.newId() + (seen.state() == State.DOWN ? unused(accounts) : ""))
        : Optional.empty();
  }

  private static boolean mayBeOutdated(ClusterRecord record, Observed seen) {
    return record.origin().keepsClientsOut() && seen.state() != State.SERVING;
  }

  private static String unused(AccountsRecord accounts) {
    return accounts.unusedId() == null ? "" : accounts.unusedId();
  }

  private static boolean isAgreed(AccountsRecord accounts, Declaration declared) {
    String hash = declared.hash();
    return hash != null && hash.equals(accounts.agreed());
  }

  /// The last StoreUser may have been deleted while the store was down.
  private static boolean restrictsAccess(AccountsRecord accounts, Declaration declared) {
    return declared.restrictsAccess() || (declared.auth() == null && accounts.unusedId() != null);
  }
}
