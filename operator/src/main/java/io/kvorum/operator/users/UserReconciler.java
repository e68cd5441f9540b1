package io.kvorum.operator.users;

import com.google.common.cache.CacheBuilder;
import com.google.common.cache.CacheLoader;
import com.google.common.cache.LoadingCache;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.javaoperatorsdk.operator.api.reconciler.Context;
import io.javaoperatorsdk.operator.api.reconciler.ControllerConfiguration;
import io.javaoperatorsdk.operator.api.reconciler.EventSourceContext;
import io.javaoperatorsdk.operator.api.reconciler.Reconciler;
import io.javaoperatorsdk.operator.api.reconciler.UpdateControl;
import io.javaoperatorsdk.operator.processing.event.ResourceID;
import io.javaoperatorsdk.operator.processing.event.source.EventSource;
import io.javaoperatorsdk.operator.processing.event.source.IndexerResourceCache;
import io.javaoperatorsdk.operator.processing.event.source.inbound.SimpleInboundEventSource;
import io.kvorum.crds.Finding;
import io.kvorum.crds.Reason;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreUser;
import io.kvorum.node.client.ErrorType;
import io.kvorum.node.proto.tenancy.TenantLimits;
import io.kvorum.operator.certificates.CertificateObserver;
import io.kvorum.operator.kubernetes.ApiOutage;
import io.kvorum.operator.kubernetes.EventRecorder;
import io.kvorum.operator.kubernetes.KubernetesClients;
import io.kvorum.operator.kubernetes.Trimming;
import io.kvorum.operator.store.AdminClient;
import io.kvorum.operator.store.StoreException;
import java.net.HttpURLConnection;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The loop of one StoreUser: it observes, and performs the steps of [UserRules].
///
/// Each namespace has one pass at a time. Namespaces take turns, so a tenant with many or slow
/// users delays only itself.
///
/// A StoreUser has no finalizer. [AuthRules] revokes the user of a deleted one.
@ControllerConfiguration(name = "storeuser", fieldManager = KubernetesClients.FIELD_MANAGER)
public final class UserReconciler implements Reconciler<StoreUser> {
  private static final Logger LOG = LoggerFactory.getLogger(UserReconciler.class);

  /// The operator may not watch Secrets, so each user reads its own this often.
  private static final Duration INTERVAL = Duration.ofSeconds(10);

  private static final Duration RETRY_DELAY = Duration.ofSeconds(1);

  /// Bounds the users' load on the API server and the members.
  private static final int MAX_CONCURRENT_PASSES = 8;

  /// The most steps in one pass. A rotation takes four, and a restore up to ten.
  private static final int MAX_STEPS_PER_PASS = 11;

  /// The errors that say nothing about the request. Logins expire, and are renewed.
  private static final Set<ErrorType> TRANSIENT =
      Set.of(
          ErrorType.NOT_LISTENING,
          ErrorType.TLS_FAILED,
          ErrorType.TIMED_OUT,
          ErrorType.UNAVAILABLE,
          ErrorType.TOO_MANY_REQUESTS,
          ErrorType.STALE_TOKEN,
          ErrorType.NO_USER,
          ErrorType.PERMISSION_DENIED);

  private static final String BY_NAME = "name";

  private final KubernetesClient client;
  private final EventRecorder events;
  private final InstantSource clock = InstantSource.system();
  private final Map<ResourceID, ClusterAccounts> clusters = new ConcurrentHashMap<>();
  private final LoadingCache<String, Lock> turns =
      CacheBuilder.newBuilder().weakValues().build(CacheLoader.from(() -> new ReentrantLock(true)));
  private final Semaphore passes = new Semaphore(MAX_CONCURRENT_PASSES, true);
  private final SimpleInboundEventSource<StoreUser> wakeUps = new SimpleInboundEventSource<>();
  private volatile @Nullable IndexerResourceCache<StoreUser> cache;

  public UserReconciler(KubernetesClient client, EventRecorder events) {
    this.client = client;
    this.events = events;
  }

  public static ResourceID clusterOf(StoreUser user) {
    return new ResourceID(user.getSpec().clusterRef().name(), user.clusterNamespace());
  }

  /// Serves a cluster's users until [#detach].
  ///
  /// @param stores a client that the cluster's loop does not use
  public ClusterAccounts attach(
      StoreCluster cluster, AdminClient stores, CertificateObserver certificates) {
    ResourceID id = ResourceID.fromResource(cluster);
    var accounts = new ClusterAccounts(client, stores, certificates, clock, () -> wake(id));
    accounts.resume(cluster);
    clusters.put(id, accounts);
    return accounts;
  }

  public void detach(ResourceID cluster) {
    Optional.ofNullable(clusters.remove(cluster)).ifPresent(ClusterAccounts::close);
  }

  private void wake(ResourceID cluster) {
    IndexerResourceCache<StoreUser> users = cache;
    if (users != null && wakeUps.isRunning()) {
      users
          .list(user -> clusterOf(user).equals(cluster))
          .map(ResourceID::fromResource)
          .forEach(wakeUps::propagateEvent);
    }
  }

  @Override
  public List<EventSource<?, StoreUser>> prepareEventSources(
      EventSourceContext<StoreUser> context) {
    context.getPrimaryCache().addIndexer(BY_NAME, user -> List.of(indexKey(user)));
    cache = context.getPrimaryCache();
    return List.of(wakeUps);
  }

  private static String indexKey(StoreUser user) {
    return String.join(
        "/", user.clusterNamespace(), user.getSpec().clusterRef().name(), UserRules.name(user));
  }

  @Override
  public UpdateControl<StoreUser> reconcile(StoreUser queued, Context<StoreUser> context) {
    Lock turn = turns.getUnchecked(queued.getMetadata().getNamespace());
    turn.lock();
    passes.acquireUninterruptibly();
    Duration delay = RETRY_DELAY;
    try {
      // The object may have changed while it waited for its turn.
      StoreUser user =
          context
              .getPrimaryCache()
              .get(ResourceID.fromResource(queued))
              .map(cached -> Trimming.isOutline(cached) ? client.resource(cached).get() : cached)
              .orElse(null);
      if (user == null
          || user.isMarkedForDeletion()
          || ApiOutage.guard(
              () -> pass(user, context.getPrimaryCache().byIndex(BY_NAME, indexKey(user))))) {
        delay = INTERVAL;
      }
    } catch (KubernetesClientException e) {
      if (e.getCode() != HttpURLConnection.HTTP_CONFLICT
          && e.getCode() != HttpURLConnection.HTTP_NOT_FOUND) {
        throw e;
      }
    } finally {
      passes.release();
      turn.unlock();
    }
    return UpdateControl.<StoreUser>noUpdate().rescheduleAfter(delay);
  }

  /// Reconciles one user, and writes its status. Returns false if that must be repeated soon.
  boolean pass(StoreUser user, List<StoreUser> namesakes) {
    var status = new UserStatuses(client, events, user, clock.instant());
    ClusterAccounts accounts = clusters.get(clusterOf(user));
    ClusterAccounts.Session session = accounts == null ? null : accounts.session().orElse(null);
    if (accounts == null || session == null) {
      if (isClusterGone(user)) {
        status.report(
            new Finding(
                Reason.CLUSTER_NOT_FOUND,
                "the operator sees no StoreCluster %s in namespace %s; create it, or delete this StoreUser"
                    .formatted(user.getSpec().clusterRef().name(), user.clusterNamespace())));
      }
      return true;
    }
    Finding obstacle = session.cluster().obstacle().orElse(null);
    if (obstacle != null) {
      if (obstacle.reason() == Reason.NO_QUORUM) {
        session.comparison().saw(user, versionOfSecrets(session, user));
      }
      if (!status.isSettled()
          || session.cluster().isStandby()
          || (obstacle.reason() == Reason.NO_QUORUM && accounts.isStalled())) {
        status.report(obstacle);
      }
      return true;
    }
    try {
      return takeSteps(accounts, session, status, namesakes);
    } catch (StoreException e) {
      boolean isRejected = !TRANSIENT.contains(e.type());
      if (isRejected || !status.isSettled() || accounts.isStalled()) {
        status.report(
            new Finding(
                isRejected ? Reason.REQUEST_REJECTED : Reason.PROGRESSING,
                "cannot update the user in the store: " + e.getMessage()));
      }
      return isRejected;
    }
  }

  /// Performs the user's steps, and returns false if more are due. Secrets are read and written
  /// without the lock, because a tenant's admission policies may be slow.
  private boolean takeSteps(
      ClusterAccounts accounts,
      ClusterAccounts.Session session,
      UserStatuses status,
      List<StoreUser> namesakes) {
    StoreUser user = status.user();
    String name = UserRules.name(user);
    ObservedAccounts seen = session.observe(clock.instant());
    var rules = new UserRules(seen, user);
    Optional<Finding> obstacle = rules.obstacle(namesakes);
    if (obstacle.isPresent() && rules.revokeDespiteObstacle(clock.instant()).isEmpty()) {
      session
          .comparison()
          .finish(
              user, new AccountStep.Report(obstacle.get(), false), versionOfSecrets(session, user));
      status.report(obstacle.get());
      return true;
    }
    TenantLimits tenant = seen.tenant(user.getMetadata().getNamespace());
    UserCredentials secret =
        accounts.read(
            seen.settings(),
            UserSecret.of(
                user, tenant == null ? "" : tenant.getPrefix().toStringUtf8(), clock.instant()));
    for (int steps = 0; steps < MAX_STEPS_PER_PASS; steps++) {
      ObservedCredentials credentials;
      AccountStep step;
      Lock lock = accounts.sharedLock();
      lock.lock();
      try {
        if (!accounts.session().equals(Optional.of(session))) {
          return false;
        }
        seen = session.observe(clock.instant());
        credentials = secret.observe(session.calls(), session.leader(), seen.store());
        step = new UserRules(seen, user).next(namesakes, credentials, clock.instant());
        if (step instanceof AccountStep.Update update) {
          session.comparison().invalidate(user);
          if (accounts.holdsBack(seen.store(), user) || !isCurrent(user)) {
            return false;
          }
          LOG.info(
              "{}/{} UpdateAccounts: {}",
              user.clusterNamespace(),
              user.getSpec().clusterRef().name(),
              update.reason());
          accounts.expectAccount();
          session.calls().perform(session.leader(), update);
        } else if (step instanceof AccountStep.Report report
            && report.verified()
            && seen.closed()) {
          session.verified().add(name);
        }
      } finally {
        lock.unlock();
      }
      if (step instanceof AccountStep.Report report) {
        session.comparison().finish(user, report, secret.version());
        status.report(report, seen, credentials);
        return true;
      }
      Optional<Finding> failure =
          step instanceof AccountStep.WriteSecret ? secret.write() : Optional.empty();
      if (failure.isPresent()) {
        session
            .comparison()
            .finish(user, new AccountStep.Report(failure.get(), false), secret.version());
        status.report(failure.get());
        return true;
      }
    }
    return false;
  }

  /// The Secrets of a namespace that the cluster does not allow are never read.
  private String versionOfSecrets(ClusterAccounts.Session session, StoreUser user) {
    return Declaration.mayHaveAccount(session.cluster().settings(), user)
        ? UserSecret.of(user, "", clock.instant()).version(client)
        : UserSecret.UNREADABLE;
  }

  /// Whether the API server has this version of the object. A stale one could undo a revocation.
  private boolean isCurrent(StoreUser user) {
    StoreUser there = client.resource(user).get();
    return there != null
        && there.getMetadata().getResourceVersion().equals(user.getMetadata().getResourceVersion());
  }

  /// Whether the API server lacks the user's cluster. Just after a start, the cache cannot tell.
  private boolean isClusterGone(StoreUser user) {
    try {
      StoreCluster there =
          client
              .resources(StoreCluster.class)
              .inNamespace(user.clusterNamespace())
              .withName(user.getSpec().clusterRef().name())
              .get();
      return there == null || there.isMarkedForDeletion();
    } catch (KubernetesClientException e) {
      // The operator has no permissions in a namespace that it does not watch.
      return e.getCode() == HttpURLConnection.HTTP_FORBIDDEN
          && (user.getStatus() == null || user.getStatus().username() == null);
    }
  }
}
