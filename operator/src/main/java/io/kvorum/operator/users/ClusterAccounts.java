package io.kvorum.operator.users;

import com.google.common.base.Suppliers;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.javaoperatorsdk.operator.processing.event.ResourceID;
import io.kvorum.crds.AuthSpec;
import io.kvorum.crds.ConditionType;
import io.kvorum.crds.Finding;
import io.kvorum.crds.Reason;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreClusterStatus;
import io.kvorum.crds.StoreUser;
import io.kvorum.node.proto.etcd.AuthenticateRequest;
import io.kvorum.operator.certificates.CertificateObserver;
import io.kvorum.operator.kubernetes.ApiRejection;
import io.kvorum.operator.kubernetes.ConditionList;
import io.kvorum.operator.kubernetes.Pages;
import io.kvorum.operator.kubernetes.Trimming;
import io.kvorum.operator.model.AccountsRecord;
import io.kvorum.operator.model.BuiltInUser;
import io.kvorum.operator.model.ClusterRecord;
import io.kvorum.operator.model.Naming;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.model.StepOutcome;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.operator.store.AdminClient;
import io.kvorum.operator.store.MemberEndpoint;
import io.kvorum.operator.store.StoreException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The accounts of one cluster. The cluster's thread performs the steps of [AuthRules] here, hands
/// those of [ClosingRules] to its executor, and publishes what the users' loops need to know.
///
/// Those loops observe and change the store under a shared lock, and the cluster's under an
/// exclusive one. Otherwise a user could be added just after the role with its owner was deleted,
/// and would never be revoked. The cluster's thread never waits long for that lock.
public final class ClusterAccounts {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterAccounts.class);

  /// No step or confirmation begins after this time, so that accounts hold up no repair.
  private static final Duration TIME_SLICE = Duration.ofSeconds(1);

  /// How long the cluster's thread waits for the lock: longer than a step of a user takes.
  private static final long LOCK_TIMEOUT_MILLIS = 2_000;

  /// The store is read this often, unless something has changed.
  private static final Duration INTERVAL = Duration.ofSeconds(4);

  /// Shorter failures are not reported, so that users stay Ready through an election.
  private static final Duration STALL_TIMEOUT = Duration.ofSeconds(30);

  /// The most that the time between two decisions counts as waiting for the users' loops. A longer
  /// gap means that the API server was away, or the cluster paused, so they could not work either.
  private static final Duration MAX_GAP = Duration.ofSeconds(10);

  private static final int MAX_RECENT_LOGINS = 4;

  private final KubernetesClient client;
  private final AdminClient stores;
  private final CertificateObserver certificates;
  private final InstantSource clock;
  private final Runnable wakeUsers;
  private final ClosingObserver closing;
  private final ReentrantReadWriteLock lock = new ReentrantReadWriteLock(true);
  private volatile @Nullable Session session;
  private volatile ClusterRecord record = ClusterRecord.NONE;
  private volatile Runnable wakeCluster = () -> {};
  private volatile Instant lastReached;

  /// Whether a StoreUser exists, or may have left an account in the store.
  private volatile boolean mayHaveUsers;

  /// The operator's recent logins, newest first. Only the password that a restore's Job has read
  /// opens the restored store, and the Secret may have changed since.
  private volatile List<AuthenticateRequest> recentLogins = List.of();

  // Only the cluster's thread uses these.
  private Set<String> declared = Set.of();
  private Instant lastFinished = Instant.EPOCH;
  private Instant lastDecided = Instant.EPOCH;
  private @Nullable Instant closedSince;
  private boolean mayBeClosed;
  private @Nullable String clusterId;

  /// The store that an earlier operator has left ready.
  private @Nullable String readyClusterId;

  private @Nullable AuthSpec applied;
  private @Nullable Finding finding;
  private @Nullable Finding rejection;
  private List<Finding> warnings = List.of();

  /// What the cluster's loop has observed.
  ///
  /// @param leader null if there is none
  /// @param authorities changes when the CAs do
  /// @param awaited what the Pods wait for; see [ClosingRules]
  /// @param serves whether a member admits clients
  public record Cluster(
      ClusterSettings settings,
      @Nullable String id,
      @Nullable MemberEndpoint leader,
      boolean isStandby,
      boolean awaitsAuth,
      String authorities,
      Set<String> awaited,
      boolean serves) {
    ClosingRules.State state() {
      if (leader == null) {
        return ClosingRules.State.DOWN;
      }
      return serves ? ClosingRules.State.SERVING : ClosingRules.State.CLOSED;
    }

    /// Why no account may be changed now.
    Optional<Finding> obstacle() {
      String name = "StoreCluster " + settings.naming().cluster();
      if (settings.spec().paused()) {
        return Optional.of(new Finding(Reason.PAUSED, name + " is paused"));
      }
      if (isStandby) {
        return Optional.of(
            new Finding(
                Reason.PROGRESSING, name + " has the users of its source until its cut-over"));
      }
      return leader == null || id == null
          ? Optional.of(
              new Finding(Reason.NO_QUORUM, name + " has no leader that the operator can reach"))
          : Optional.empty();
    }
  }

  /// A cluster, and what is cached about its store. A restore changes the ID, and drops the cache.
  ///
  /// @param verified the users that were compared with the store while it was closed
  /// @param last the last observation. It is reused, because comparing all tenants with each other
  ///   is slow
  record Session(
      Cluster cluster,
      AccountCalls calls,
      Set<String> verified,
      Comparison comparison,
      AtomicReference<ObservedAccounts> last) {
    MemberEndpoint leader() {
      return Objects.requireNonNull(cluster.leader());
    }

    ObservedAccounts observe(Instant now) {
      StoredAccounts store =
          cluster.settings().runsEtcd()
              ? calls.readEtcd(leader(), now)
              : calls.read(leader(), cluster.settings(), now);
      ObservedAccounts seen = last.get();
      if (seen == null || !seen.store().equals(store)) {
        seen = ObservedAccounts.of(cluster.settings(), store, cluster.awaitsAuth());
        last.set(seen);
      }
      return seen;
    }
  }

  ClusterAccounts(
      KubernetesClient client,
      AdminClient stores,
      CertificateObserver certificates,
      InstantSource clock,
      Runnable wakeUsers) {
    this.client = client;
    this.stores = stores;
    this.certificates = certificates;
    this.clock = clock;
    this.wakeUsers = wakeUsers;
    this.closing = new ClosingObserver(client, clock);
    lastReached = clock.instant();
    stores.logInWith(
        () -> session().map(each -> logins(each.cluster().settings())).orElse(List.of()));
  }

  /// The passwords with which the operator can log in on a client port.
  public List<AuthenticateRequest> logins(ClusterSettings settings) {
    return Stream.of(
            login(settings, BuiltInUser.OPERATOR),
            login(settings, BuiltInUser.ROOT),
            recentLogins.stream())
        .flatMap(each -> each)
        .distinct()
        .toList();
  }

  private Stream<AuthenticateRequest> login(ClusterSettings settings, BuiltInUser user) {
    return UserSecret.of(settings, user, true).currentPassword(client).stream()
        .map(password ->
            AuthenticateRequest.newBuilder()
                .setName(user.username())
                .setPassword(password)
                .build());
  }

  private void maybeRememberLogin(ClusterSettings settings) {
    if (settings.wantsAuth() && !settings.hasAdminPort()) {
      recentLogins =
          Stream.concat(login(settings, BuiltInUser.OPERATOR), recentLogins.stream())
              .distinct()
              .limit(MAX_RECENT_LOGINS)
              .toList();
    }
  }

  /// Takes over from an earlier operator, so that a cluster that was Ready stays so.
  void resume(StoreCluster cluster) {
    StoreClusterStatus status =
        Objects.requireNonNullElse(cluster.getStatus(), StoreClusterStatus.EMPTY);
    warnings =
        Optional.ofNullable(status.warnings()).stream()
            .flatMap(List::stream)
            .filter(warning -> AccountWarnings.REASONS.contains(warning.reason()))
            .toList();
    if (ConditionList.holds(status.conditions(), ConditionType.READY)
        && Objects.equals(status.observedGeneration(), cluster.getMetadata().getGeneration())) {
      applied = status.access() == null ? cluster.getSpec().auth() : status.access().auth();
      clusterId = status.clusterID();
      readyClusterId = clusterId;
    }
  }

  /// Why the store is not as `spec.auth` says; null if it is.
  public @Nullable Finding finding(ClusterSettings settings) {
    if (rejection != null) {
      return rejection;
    }
    AuthSpec auth = settings.spec().auth();
    // The accounts of a paused cluster are not read.
    boolean isClosed = closedSince != null || (mayBeClosed && !settings.spec().paused());
    if ((auth == null && !isClosed) || settings.replicas() == 0) {
      return null;
    }
    return Objects.equals(auth, applied) && (auth != null || finding != null)
        ? finding
        : AuthRules.CONFIGURING;
  }

  /// Whether [#sync] must be called every few seconds. Neither the store's accounts nor the users'
  /// Secrets cause events.
  public boolean needsPolling(ClusterSettings settings) {
    return settings.spec().auth() != null || mayHaveUsers || finding(settings) != null;
  }

  /// Whether authentication was enabled when the store was last read; empty if it has not been.
  public Optional<Boolean> isAuthEnabled() {
    return session().map(each -> each.last().get()).map(seen -> seen.store().enabled());
  }

  /// The last result of [AccountWarnings] for this store.
  public List<Finding> warnings() {
    return warnings;
  }

  /// Passes an observation on to the users' loops. It makes no call.
  public void publish(Cluster cluster, ClusterRecord observed) {
    record = observed;
    Session before = session;
    if (before != null && before.cluster().equals(cluster)) {
      return;
    }
    boolean isOtherStore = cluster.id() != null && !cluster.id().equals(clusterId);
    if (isOtherStore) {
      stores.logOut();
      warnings = clusterId == null ? warnings : List.of();
      clusterId = cluster.id();
      applied = null;
      finding = null;
      closedSince = null;
      mayBeClosed = cluster.settings().hasAdminPort() && !cluster.isStandby();
    }
    // The IDs that a new operator finds are old, as a rule, and must not end a cluster's readiness.
    boolean beginsAgain =
        before != null
            && Comparison.beginsAgain(
                before.cluster().state(),
                before.cluster().awaited(),
                cluster.state(),
                cluster.awaited());
    if (beginsAgain) {
      applied = null;
      finding = null;
      closedSince = null;
      mayBeClosed = !cluster.isStandby();
    }
    // Users may change while a restored store is down, before it was opened.
    Set<String> verified =
        before == null || isOtherStore || cluster.leader() == null
            ? ConcurrentHashMap.newKeySet()
            : before.verified();
    if (cluster.leader() == null && closedSince != null) {
      closedSince = null;
      mayBeClosed = true;
    }
    session =
        new Session(
            cluster,
            before == null || isOtherStore
                ? new AccountCalls(stores, System::nanoTime)
                : before.calls(),
            verified,
            before == null || isOtherStore || beginsAgain ? new Comparison() : before.comparison(),
            new AtomicReference<>());
    stores.keepOnly(cluster.leader() == null ? List.of() : List.of(cluster.leader()));
    lastFinished = Instant.EPOCH;
    wakeUsers.run();
  }

  /// Sets what starts a pass of the cluster's loop.
  public void onDemand(Runnable wake) {
    wakeCluster = wake;
  }

  /// Whether [ClosingRules#holdsBack] a user. The cluster's loop is woken then, to change the
  /// record.
  boolean holdsBack(StoredAccounts store, StoreUser user) {
    boolean waits = ClosingRules.holdsBack(record, store, user);
    if (waits) {
      wakeCluster.run();
    }
    return waits;
  }

  /// Announces a change by a user's loop. A new StoreUser causes no event for its cluster, whose
  /// loop must be polling by the time that the account is to be revoked.
  void expectAccount() {
    if (!mayHaveUsers) {
      mayHaveUsers = true;
      wakeCluster.run();
    }
  }

  /// The result of [ClosingRules#ofNewPod] for a Pod that is created now.
  public Optional<String> awaitedByNewPod(
      List<StoreUser> cached, List<ClosingRules.MemberPod> pods, boolean isRestart) {
    return ClosingRules.ofNewPod(record, unread(session().orElseThrow(), cached, pods), isRestart);
  }

  /// The observation for [ClosingRules] without the store's accounts.
  private ClosingRules.Observed unread(
      Session current, List<StoreUser> cached, List<ClosingRules.MemberPod> pods) {
    return new ClosingRules.Observed(
        current.cluster().state(),
        pods,
        closing.declaration(current, record, cached, null),
        ClosingRules.Progress.PENDING,
        ClosingObserver.newId());
  }

  /// Takes the steps that are due, for one time slice. Returns whether to call it again soon.
  ///
  /// @param executor performs a step of the cluster. It gets at most one
  public boolean sync(
      List<StoreUser> cached,
      List<ClosingRules.MemberPod> pods,
      Function<Step, StepOutcome> executor) {
    Session current = session().orElseThrow();
    ClusterSettings settings = current.cluster().settings();
    Set<String> names = UserRules.declared(cached.stream());
    if (names.equals(declared) && isWithin(INTERVAL, lastFinished)) {
      return false;
    }
    declared = names;
    if (!names.isEmpty()) {
      mayHaveUsers = true;
    }
    rejection = null;
    lastFinished = clock.instant();
    if (current.cluster().obstacle().isPresent()) {
      maybeCreateOwnSecret(settings);
      maybeRememberLogin(settings);
      return !settings.spec().paused()
          && pods.stream().anyMatch(ClosingRules.MemberPod::isDown)
          && ClosingRules.next(record, unread(current, cached, pods))
              .filter(step -> perform(step, executor))
              .isPresent();
    }
    maybeRememberLogin(settings);
    try {
      boolean hasWork = takeSteps(current, cached, pods, executor);
      lastReached = clock.instant();
      lastFinished = hasWork ? Instant.EPOCH : lastFinished;
      return hasWork;
    } catch (StoreException e) {
      LOG.warn("{}: cannot update the accounts: {}", name(settings), e.getMessage());
      if (isStalled()) {
        applied = settings.spec().auth();
        finding = new Finding(Reason.PROGRESSING, "cannot update the accounts: " + e.getMessage());
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    } finally {
      if (lock.isWriteLockedByCurrentThread()) {
        lock.writeLock().unlock();
        wakeUsers.run();
      }
    }
    return false;
  }

  /// Performs a step of the cluster. Returns false if it is rejected, which is reported and must
  /// hold up no revocation. Otherwise the observation is out of date, and the next is due.
  private boolean perform(Step step, Function<Step, StepOutcome> executor) {
    StepOutcome outcome = executor.apply(step);
    if (outcome instanceof StepOutcome.Rejected rejected) {
      rejection =
          new Finding(
              Reason.REQUEST_REJECTED,
              "Kubernetes rejects %s: %s".formatted(step.title(), rejected.why()));
      return false;
    }
    if (step instanceof Step.OpenStore && outcome instanceof StepOutcome.NotApplied(String why)) {
      rejection = new Finding(Reason.PROGRESSING, "cannot open the store: " + why);
      return false;
    }
    if (step instanceof Step.OpenStore) {
      session().ifPresent(current -> current.calls().invalidate());
    }
    lastFinished = Instant.EPOCH;
    return true;
  }

  /// Creates the operator's password early if there is no admin port. A restore's Job needs it.
  private void maybeCreateOwnSecret(ClusterSettings settings) {
    if (settings.wantsAuth() && !settings.hasAdminPort() && !settings.spec().paused()) {
      UserCredentials own = read(settings, UserSecret.of(settings, BuiltInUser.OPERATOR, true));
      if (own.isMissing()) {
        own.write().ifPresent(why -> LOG.warn("{}: {}", name(settings), why.message()));
      }
    }
  }

  /// Performs steps for one time slice, and returns whether more are due. Before the first change,
  /// or a new agreement, it takes the exclusive lock, and decides again.
  private boolean takeSteps(
      Session current,
      List<StoreUser> cached,
      List<ClosingRules.MemberPod> pods,
      Function<Step, StepOutcome> executor)
      throws InterruptedException {
    ClusterSettings settings = current.cluster().settings();
    var secrets = new HashMap<String, UserCredentials>();
    Instant began = clock.instant();
    while (true) {
      boolean hasTime = isWithin(TIME_SLICE, began);
      Decided next = decide(current, cached, pods, secrets);
      if (next.step() instanceof AccountStep.Report report) {
        applied = settings.spec().auth();
        finding = report.finding();
      }
      Step first = rejection == null ? next.first() : null;
      if (first instanceof Step.UpdateClusterState save && agreesAnew(save.clusterRecord())) {
        if (!lock.isWriteLockedByCurrentThread()) {
          if (!lock.writeLock().tryLock(LOCK_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)) {
            return true;
          }
          continue;
        }
        // The users' loops must go by it at once, even if the answer is lost.
        ClusterRecord before = record;
        record = save.clusterRecord();
        if (perform(save, executor)) {
          return true;
        }
        record = before;
      } else if (first != null && perform(first, executor)) {
        return true;
      }
      switch (next.step()) {
        case AccountStep.Open _ -> {
          return false;
        }
        case AccountStep.Report _ -> {
          return AuthRules.CONFIGURING.equals(finding);
        }
        case AccountStep.WriteSecret(String username) -> {
          if (!hasTime) {
            return true;
          }
          // The next observation has the fault.
          var _ = Objects.requireNonNull(secrets.get(username)).write();
        }
        case AccountStep.Update update -> {
          if (hasTime && lock.isWriteLockedByCurrentThread()) {
            LOG.info("{} UpdateAccounts: {}", name(settings), update.reason());
            current.calls().perform(current.leader(), update);
          } else if (hasTime
              && lock.writeLock().tryLock(LOCK_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)) {
            began = clock.instant();
          } else {
            return true;
          }
        }
      }
    }
  }

  /// Whether a record gets a hash, which must not miss an account that a user's loop is adding.
  private boolean agreesAnew(ClusterRecord next) {
    String agreed = AccountsRecord.of(next).agreed();
    return agreed != null && !agreed.equals(AccountsRecord.of(record).agreed());
  }

  /// @param first the step of the cluster that comes before the one for the accounts
  private record Decided(@Nullable Step first, AccountStep step) {}

  private Decided decide(
      Session current,
      List<StoreUser> cached,
      List<ClosingRules.MemberPod> pods,
      Map<String, UserCredentials> secrets) {
    ClusterSettings settings = current.cluster().settings();
    ObservedAccounts seen = current.observe(clock.instant());
    var builtIn = new EnumMap<BuiltInUser, ObservedCredentials>(BuiltInUser.class);
    for (BuiltInUser user :
        AuthRules.builtIn(
            seen, settings.hasAdminPort() && current.leader().port() == Naming.ADMIN_PORT)) {
      UserSecret secret =
          UserSecret.of(settings, user, settings.wantsAuth() || seen.store().enabled());
      builtIn.put(
          user,
          secrets
              .computeIfAbsent(user.username(), _ -> read(settings, secret))
              .observe(current.calls(), current.leader(), seen.store()));
    }
    discountGap();
    Instant since = Objects.requireNonNullElse(closedSince, clock.instant());
    Set<String> awaited = current.cluster().awaited();
    boolean isOpen = ClosingRules.isOpen(seen, awaited);
    closedSince = isOpen ? null : since;
    mayBeClosed = false;
    warnings = seen.closed() ? List.of() : AccountWarnings.of(seen, builtIn.keySet(), record);
    List<String> orphans = AuthRules.orphans(seen.store(), builtIn.keySet(), declared);
    mayHaveUsers = !declared.isEmpty() || !orphans.isEmpty();
    AccountStep step =
        AuthRules.next(
            seen,
            builtIn,
            new AuthRules.Users(
                declared,
                UserRules.adopting(cached.stream()),
                confirmAbsent(settings.naming(), orphans),
                current.verified(),
                Duration.between(since, clock.instant()).abs(),
                awaited,
                current.comparison().compared(cached),
                current.cluster().serves()));
    UserCredentials root = secrets.get(BuiltInUser.ROOT.username());
    Declaration declaration =
        closing.declaration(current, record, cached, root == null ? null : root.version());
    var observed =
        new ClosingRules.Observed(
            current.cluster().state(),
            pods.stream().filter(pod -> awaited.contains(pod.awaited())).toList(),
            orphans.isEmpty() ? declaration : declaration.besideOrphans(),
            ClosingRules.Progress.of(
                step, isOpen, current.comparison().isComplete(Declaration.users(settings, cached))),
            ClosingObserver.newId());
    boolean wasReady = Objects.equals(readyClusterId, record.clusterId());
    return new Decided(
        RestoredUserRules.next(record, seen, wasReady, clock.instant())
            .or(() -> ClosingRules.next(record, observed))
            .orElse(null),
        step);
  }

  /// Leaves a gap out of the wait for the users, and ends the backoff that it has put them in.
  private void discountGap() {
    Duration excess = Duration.between(lastDecided, clock.instant()).minus(MAX_GAP);
    lastDecided = clock.instant();
    if (closedSince != null && excess.isPositive()) {
      closedSince = closedSince.plus(excess);
      wakeUsers.run();
    }
  }

  /// The orphans whose StoreUser the API server confirms to be absent. They are asked for in random
  /// order, so that names without an answer starve no others.
  private Set<String> confirmAbsent(Naming cluster, List<String> orphans) {
    var id = new ResourceID(cluster.cluster(), cluster.namespace());
    var users = client.resources(StoreUser.class);
    var own =
        Suppliers.memoize(
            () -> Pages.list(users.inNamespace(cluster.namespace())).map(Trimming::trim).toList());
    var waiting = new ArrayList<>(orphans);
    Collections.shuffle(waiting);
    var absent = new HashSet<String>();
    Instant began = clock.instant();
    while (!waiting.isEmpty() && isWithin(TIME_SLICE.dividedBy(4), began)) {
      String name = waiting.removeLast();
      String[] parts = name.split("/", 2);
      try {
        Stream<StoreUser> found =
            parts.length == 1 || parts[0].isEmpty() || parts[1].isEmpty()
                ? own.get().stream()
                : Stream.ofNullable(users.inNamespace(parts[0]).withName(parts[1]).get());
        if (!UserRules.declared(found.filter(user -> UserReconciler.clusterOf(user).equals(id)))
            .contains(name)) {
          absent.add(name);
        }
      } catch (KubernetesClientException e) {
        LOG.warn(
            "cannot tell whether the StoreUser of {} exists: {}", name, ApiRejection.message(e));
      }
    }
    return absent;
  }

  UserCredentials read(ClusterSettings settings, UserSecret secret) {
    var credentials = new UserCredentials(client, secret);
    credentials.read(settings, certificates, clock.instant());
    return credentials;
  }

  /// Empty before the first observation, and after the cluster's deletion.
  Optional<Session> session() {
    return Optional.ofNullable(session);
  }

  Lock sharedLock() {
    return lock.readLock();
  }

  boolean isStalled() {
    return !isWithin(STALL_TIMEOUT, lastReached);
  }

  private boolean isWithin(Duration time, Instant since) {
    return Duration.between(since, clock.instant()).abs().compareTo(time) < 0;
  }

  private static String name(ClusterSettings settings) {
    return settings.naming().namespace() + "/" + settings.naming().cluster();
  }

  void close() {
    session = null;
    stores.close();
    wakeUsers.run();
  }
}
