package io.kvorum.operator.users;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.kvorum.crds.AuthSpec;
import io.kvorum.crds.ConditionType;
import io.kvorum.crds.DataPolicy;
import io.kvorum.crds.Finding;
import io.kvorum.crds.Reason;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreClusterStatus;
import io.kvorum.crds.StoreUser;
import io.kvorum.crds.StoreUserStatus;
import io.kvorum.node.net.time.GoDuration;
import io.kvorum.node.proto.etcd.AuthenticateRequest;
import io.kvorum.node.proto.tenancy.ListedRole;
import io.kvorum.node.proto.tenancy.ListedUser;
import io.kvorum.node.proto.tenancy.TenantLimits;
import io.kvorum.operator.certificates.CertificateObserver;
import io.kvorum.operator.kubernetes.ApiRejection;
import io.kvorum.operator.kubernetes.ConditionList;
import io.kvorum.operator.kubernetes.RecentWrites;
import io.kvorum.operator.model.BuiltInUser;
import io.kvorum.operator.model.Naming;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.operator.objects.Labels;
import io.kvorum.operator.objects.MemberArguments;
import io.kvorum.operator.store.AdminClient;
import io.kvorum.operator.store.MemberEndpoint;
import io.kvorum.operator.store.StoreException;
import java.net.HttpURLConnection;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/// Keeps the accounts of one cluster as `spec.auth` and its StoreUsers say. One thread at a time
/// calls it.
///
/// Each round compares everything with the store, and so puts back what was changed by hand, and
/// deletes the users whose objects are gone. It needs no record: after a restart it only reads each
/// Secret and tries each password once more.
public final class ManagedUsers {
  private static final Logger LOG = LoggerFactory.getLogger(ManagedUsers.class);

  /// A round ends after this time, so that users hold up no repair. The next one goes on.
  private static final Duration ROUND = Duration.ofMillis(1_500);

  /// The store is read this often, unless an object has changed.
  private static final Duration INTERVAL = Duration.ofSeconds(4);

  /// The operator watches no Secrets. It reads those of this many users again in each interval.
  private static final int REREAD_USERS = 8;

  /// Users stay Ready through an election.
  private static final Duration PATIENCE = Duration.ofSeconds(30);

  /// Stands for the revision of a password that the operator has just set.
  private static final long JUST_SET = -1;

  private static final Finding CONFIGURING =
      new Finding(Reason.CONFIGURING_AUTH, "spec.auth is being applied");

  private final KubernetesClient client;
  private final AccountCalls calls;
  private final CertificateObserver certificates;
  private final UserStatuses statuses;
  private final InstantSource clock;

  /// By the name of a grant.
  private final Map<String, Known> known = new HashMap<>();

  private List<?> inputs = List.of();
  private Instant lastRound = Instant.EPOCH;
  private Instant lastReread = Instant.EPOCH;
  private Instant lastReached;
  private boolean isFinished;

  /// Users take turns across rounds, so that one that always has work starves no other.
  private int nextTurn;

  private @Nullable AuthSpec applied;
  private @Nullable Finding finding;

  /// What the operator remembers of a user.
  private static final class Known {
    /// What its Secret was last made from, when, and the result.
    List<?> inputs = List.of();

    Instant readAt = Instant.EPOCH;
    UserSecret.@Nullable Draft draft;
    @Nullable Finding fault;

    /// The name and password that the store was seen to have, and their revision.
    List<?> verified = List.of();

    long verifiedRevision;
  }

  /// What a round needs to know of its cluster.
  ///
  /// @param leader null if there is none
  /// @param authorities changes when the CAs do
  /// @param cutOver the ID of the cut-over that has opened the cluster; empty if there was none
  public record Cluster(
      ClusterSettings settings,
      List<StoreUser> users,
      List<Pod> pods,
      @Nullable MemberEndpoint leader,
      String authorities,
      String cutOver) {}

  public ManagedUsers(
      KubernetesClient client,
      AdminClient stores,
      CertificateObserver certificates,
      RecentWrites recent,
      InstantSource clock) {
    this.client = client;
    this.calls = new AccountCalls(stores);
    this.certificates = certificates;
    this.statuses = new UserStatuses(client, recent);
    this.clock = clock;
    lastReached = clock.instant();
  }

  /// The passwords with which the operator can log in on a client port.
  public List<AuthenticateRequest> logins(ClusterSettings settings) {
    return Stream.of(BuiltInUser.OPERATOR, BuiltInUser.ROOT)
        .flatMap(user ->
            UserSecret.of(settings, user, true).currentPassword(client).stream()
                .map(password ->
                    AuthenticateRequest.newBuilder()
                        .setName(user.username())
                        .setPassword(password)
                        .build()))
        .toList();
  }

  /// Takes over from an earlier operator, so that a cluster that was Ready stays so.
  public void resume(StoreCluster cluster) {
    StoreClusterStatus status =
        Objects.requireNonNullElse(cluster.getStatus(), StoreClusterStatus.EMPTY);
    if (ConditionList.holds(status.conditions(), ConditionType.READY)
        && Objects.equals(status.observedGeneration(), cluster.getMetadata().getGeneration())) {
      applied = cluster.getSpec().auth();
    }
  }

  /// Why the store is not as `spec.auth` says; null if it is.
  public @Nullable Finding finding(ClusterSettings settings) {
    AuthSpec auth = settings.spec().auth();
    return auth == null || settings.replicas() == 0
        ? null
        : auth.equals(applied) ? finding : CONFIGURING;
  }

  /// Runs a round, if one is due. Returns whether work is left that needs no waiting.
  public boolean sync(Cluster cluster) {
    Instant now = clock.instant();
    List<?> current =
        List.of(
            cluster.settings().spec(),
            cluster.leader() != null,
            cluster.users().stream()
                .map(user ->
                    List.of(
                        user.getMetadata().getUid(), user.getSpec(), user.isMarkedForDeletion()))
                .collect(Collectors.toSet()));
    if (isFinished && current.equals(inputs) && isWithin(INTERVAL, lastRound)) {
      return false;
    }
    inputs = current;
    lastRound = now;
    isFinished = true;
    String name = "StoreCluster " + cluster.settings().naming().cluster();
    if (cluster.settings().spec().paused()) {
      hold(cluster, new Finding(Reason.PAUSED, name + " is paused"), false);
    } else if (cluster.leader() == null) {
      hold(
          cluster,
          new Finding(Reason.NO_QUORUM, name + " has no leader that the operator can reach"),
          !isWithin(PATIENCE, lastReached));
    } else {
      try {
        new Round(cluster, cluster.leader()).run();
        lastReached = now;
      } catch (StoreException e) {
        LOG.warn("{}: cannot update the users: {}", name, e.getMessage());
        if (!isWithin(PATIENCE, lastReached)) {
          applied = cluster.settings().spec().auth();
          finding =
              new Finding(Reason.CONFIGURING_AUTH, "cannot update the users: " + e.getMessage());
          hold(
              cluster,
              new Finding(
                  Reason.PROGRESSING, name + " does not accept changes of users; see its status"),
              true);
        }
      }
    }
    return !isFinished;
  }

  private boolean isWithin(Duration time, Instant since) {
    return Duration.between(since, clock.instant()).abs().compareTo(time) < 0;
  }

  /// Tells users why nothing happens: those that wait for something, or all.
  private void hold(Cluster cluster, Finding why, boolean all) {
    for (StoreUser user : cluster.users()) {
      boolean waits =
          !Objects.equals(
                  UserStatuses.of(user).observedGeneration(), user.getMetadata().getGeneration())
              || ConditionList.hasReason(
                  UserStatuses.of(user).conditions(), ConditionType.READY, Reason.NO_SUCH_CLUSTER);
      if ((all || waits) && hasTime()) {
        unlessRefused(
            user, () -> statuses.write(user, why, UserStatuses.of(user), clock.instant()));
      }
    }
  }

  private boolean hasTime() {
    isFinished &= isWithin(ROUND, lastRound);
    return isFinished;
  }

  /// One object that cannot be written holds up no other. A later round tries again.
  private static void unlessRefused(StoreUser user, Runnable work) {
    try {
      work.run();
    } catch (KubernetesClientException e) {
      LOG.atLevel(
              e.getCode() == HttpURLConnection.HTTP_CONFLICT
                      || e.getCode() == HttpURLConnection.HTTP_NOT_FOUND
                  ? Level.DEBUG
                  : Level.WARN)
          .log(
              "cannot update StoreUser {}/{}: {}",
              user.getMetadata().getNamespace(),
              user.getMetadata().getName(),
              ApiRejection.message(e));
    } catch (StoreException e) {
      LOG.warn(
          "cannot update StoreUser {}/{}: {}",
          user.getMetadata().getNamespace(),
          user.getMetadata().getName(),
          e.getMessage());
    }
  }

  /// One comparison with the store.
  private final class Round {
    private final Cluster cluster;
    private final ClusterSettings settings;
    private final MemberEndpoint leader;
    private final Set<Known> reread = new HashSet<>();
    private StoredAccounts store;
    private boolean hasChanged;

    Round(Cluster cluster, MemberEndpoint leader) {
      this.cluster = cluster;
      this.settings = cluster.settings();
      this.leader = leader;
      store = calls.read(leader, settings.runsEtcd(), clock.instant());
    }

    void run() {
      perform(
          AccountRules.markImported(
              store,
              cluster.cutOver(),
              settings.spec().auth() != null || !cluster.users().isEmpty()));
      refresh();
      var rules = new UserRules(settings, store);
      var verdicts = new LinkedHashMap<StoreUser, UserRules.Verdict>();
      UserRules.inOrder(cluster.users()).forEach(user -> verdicts.put(user, rules.judge(user)));
      var names = new HashSet<String>();
      builtIn().forEach(user -> names.add(user.username()));
      verdicts.forEach((user, verdict) -> {
        if (verdict.grant() != null && !user.isMarkedForDeletion()) {
          names.add(verdict.grant().name());
        }
      });
      known.keySet().retainAll(names);
      if (!isWithin(INTERVAL, lastReread)) {
        lastReread = clock.instant();
        known.values().stream()
            .sorted(Comparator.comparing(each -> each.readAt))
            .limit(REREAD_USERS)
            .forEach(reread::add);
        builtIn()
            .forEach(
                user -> Optional.ofNullable(known.get(user.username())).ifPresent(reread::add));
      }
      perform(AccountRules.revoke(store, names, rules.tenantRoles().keySet()));
      refresh();
      Finding fault = applyAuth();
      rules
          .tenantRoles()
          .forEach((role, limits) ->
              perform(AccountRules.tenant(store, role, limits, !settings.runsEtcd())));
      refresh();
      applied = settings.spec().auth();
      finding = fault != null ? fault : rules.fault();
      // Reading the store may take long, and must leave time for progress.
      lastRound = clock.instant();
      var turns = new ArrayList<>(verdicts.entrySet());
      for (int left = turns.size(); left > 0 && hasTime(); left--) {
        nextTurn = (nextTurn + 1) % turns.size();
        var turn = turns.get(nextTurn);
        unlessRefused(turn.getKey(), () -> apply(turn.getKey(), turn.getValue(), rules));
      }
      known.values().forEach(this::notePasswordRevision);
    }

    /// Otherwise a change by hand before the next round would count as the operator's.
    private void notePasswordRevision(Known user) {
      if (user.verifiedRevision == JUST_SET) {
        refresh();
        user.verifiedRevision =
            store
                .users()
                .getOrDefault(
                    String.valueOf(user.verified.getFirst()), ListedUser.getDefaultInstance())
                .getPasswordRevision();
      }
    }

    private List<BuiltInUser> builtIn() {
      return Stream.of(BuiltInUser.values())
          .filter(user ->
              user == BuiltInUser.ROOT
                  ? UserRules.managesRoot(settings.spec().auth(), store)
                  : !settings.hasAdminPort() || leader.port() != Naming.ADMIN_PORT)
          .toList();
    }

    /// Authentication is enabled only when root and the operator can log in.
    private @Nullable Finding applyAuth() {
      Finding fault = null;
      for (BuiltInUser user : builtIn()) {
        Finding own =
            provide(
                new Grant(user.username(), true, List.of(), null),
                UserSecret.of(settings, user, settings.wantsAuth() || store.enabled()),
                Duration.ZERO);
        fault = fault != null ? fault : own;
      }
      boolean isAwaited =
          !store.decided() && cluster.pods().stream().anyMatch(MemberArguments::awaitsAuth);
      if (settings.wantsAuth()
          ? !store.enabled() && fault == null
          : isAwaited || (store.enabled() && settings.spec().auth() != null)) {
        perform(List.of(AccountRules.setAuth(settings.wantsAuth())));
        LOG.info(
            "{}/{} authentication is {}",
            settings.naming().namespace(),
            settings.naming().cluster(),
            settings.wantsAuth() ? "enabled" : "disabled");
      }
      return fault != null && fault.reason() == Reason.PROGRESSING
          ? new Finding(Reason.CONFIGURING_AUTH, fault.message())
          : fault;
    }

    private void apply(StoreUser seen, UserRules.Verdict verdict, UserRules rules) {
      Grant grant = verdict.grant();
      boolean deletesKeys = seen.getSpec().keysWhenDeleted() == DataPolicy.DELETE;
      if (seen.isMarkedForDeletion()) {
        if (grant != null && deletesKeys && seen.hasFinalizer(Labels.KEYS_FINALIZER)) {
          perform(AccountRules.deleteKeys(grant));
        }
        var _ = statuses.setFinalizer(seen, false);
        return;
      }
      StoreUser user = statuses.setFinalizer(seen, deletesKeys && grant != null);
      if (grant == null) {
        statuses.write(
            user, Objects.requireNonNull(verdict.fault()), StoreUserStatus.EMPTY, clock.instant());
        return;
      }
      TenantLimits tenant = rules.tenants().get(user.getMetadata().getNamespace());
      UserSecret secret =
          UserSecret.of(user, grant, tenant == null ? "" : tenant.getPrefix().toStringUtf8());
      Finding fault =
          tenant != null && !store.enabled()
              ? new Finding(
                  Reason.PROGRESSING,
                  "StoreCluster %s has not enabled authentication yet"
                      .formatted(settings.naming().cluster()))
              : provide(grant, secret, GoDuration.parse(user.getSpec().credentials().overlap()));
      Finding ready =
          new Finding(
              Reason.AS_EXPECTED,
              "Secret %s has the credentials%s"
                  .formatted(
                      user.secretName(),
                      store.enabled() ? "" : "; the cluster does not ask for them yet"));
      statuses.write(
          user,
          fault != null ? fault : Objects.requireNonNullElse(verdict.fault(), ready),
          fault != null ? UserStatuses.of(user) : figures(user, grant, secret),
          clock.instant());
    }

    /// A tenant's figures are brought up to date when its Secret is, which bounds the writes.
    private StoreUserStatus figures(StoreUser user, Grant grant, UserSecret secret) {
      StoreUserStatus before = UserStatuses.of(user);
      ListedRole role =
          store
              .roles()
              .getOrDefault(
                  Objects.requireNonNullElse(grant.tenant(), ""), ListedRole.getDefaultInstance());
      if (!role.hasTenant()) {
        return new StoreUserStatus(
            null, null, secret.username(), user.secretName(), null, null, null);
      }
      boolean isDue =
          before.keys() == null
              || before.bytes() == null
              || reread.contains(known.get(grant.name()));
      long quota = role.getTenant().getQuotaBytes();
      return new StoreUserStatus(
          null,
          null,
          secret.username(),
          user.secretName(),
          isDue ? Long.valueOf(role.getKeys()) : before.keys(),
          isDue ? Long.valueOf(role.getBytes()) : before.bytes(),
          quota == 0 ? null : quota);
    }

    /// Brings one user and its Secret up to date, and returns what keeps it from that. The store
    /// goes first, so that a Secret never has credentials that do not work.
    private @Nullable Finding provide(Grant grant, UserSecret secret, Duration overlap) {
      Known user = known.computeIfAbsent(grant.name(), _ -> new Known());
      List<?> current =
          List.of(secret, settings.clientUrl(), settings.spec().tls(), cluster.authorities());
      boolean reads = !current.equals(user.inputs) || reread.contains(user);
      try {
        if (reads) {
          user.readAt = clock.instant();
          user.inputs = current;
          user.fault = null;
          user.draft = null;
          user.draft = secret.draft(client, settings, certificates, clock.instant());
        }
        UserSecret.Draft draft = user.draft;
        if (draft != null) {
          user.inputs = List.of();
          perform(AccountRules.rights(store, grant));
          setCredentials(user, grant, secret.username(), draft.password());
          user.inputs = current;
          if (reads) {
            draft.write(client);
          }
          if (user.fault == null) {
            perform(
                AccountRules.retire(
                    store,
                    grant,
                    secret.username(),
                    Duration.between(draft.rotatedAt(), clock.instant()).abs().compareTo(overlap)
                        >= 0));
          }
          return user.fault;
        }
      } catch (UserSecret.Unusable e) {
        user.fault = new Finding(Reason.INVALID_SECRET, String.valueOf(e.getMessage()));
      } catch (GeneralSecurityException e) {
        user.fault = new Finding(Reason.PROGRESSING, String.valueOf(e.getMessage()));
      } catch (KubernetesClientException e) {
        // The message of a rejected Secret could quote its content.
        user.fault =
            new Finding(
                ApiRejection.messageOf(e).isPresent()
                        && e.getCode() != HttpURLConnection.HTTP_CONFLICT
                    ? Reason.INVALID_SECRET
                    : Reason.PROGRESSING,
                "Kubernetes answers %d for Secret %s; check the operator's permissions, and the namespace's quota and admission policies"
                    .formatted(e.getCode(), secret.metadata().getName()));
      }
      // A user keeps its last credentials, but not rights that it has lost.
      if (user.draft == null && store.roles().containsKey(Grant.USER_ROLE + grant.name())) {
        perform(AccountRules.rights(store, grant));
      }
      return user.fault;
    }

    /// Setting a password ends the user's tokens and watches, so one that works is left alone.
    private void setCredentials(Known user, Grant grant, String name, @Nullable String password) {
      ListedUser listed = store.users().get(name);
      List<?> wanted = Arrays.asList(name, password);
      long revision = listed == null ? JUST_SET : listed.getPasswordRevision();
      // Upstream etcd does not tell whether a user that is being adopted can have a password.
      boolean mayBeOfOtherKind =
          listed != null
              && (settings.runsEtcd()
                  ? !store.roles().containsKey(Grant.USER_ROLE + grant.name())
                      && !name.startsWith(BuiltInUser.RESERVED)
                  : listed.getNoPassword() != (password == null));
      if (listed == null) {
        perform(AccountRules.addUser(grant, name, password));
      } else if (mayBeOfOtherKind && !name.equals(BuiltInUser.ROOT.username())) {
        perform(List.of(AccountRules.deleteUser(name)));
        perform(AccountRules.addUser(grant, name, password));
        revision = JUST_SET;
      } else if (password != null
          && !(wanted.equals(user.verified)
              && (user.verifiedRevision == JUST_SET || user.verifiedRevision == revision))
          && !calls.accepts(leader, name, password)) {
        perform(List.of(AccountRules.setPassword(name, password)));
        revision = JUST_SET;
      }
      user.verified = wanted;
      user.verifiedRevision = revision;
    }

    private void perform(List<AccountRules.Change> changes) {
      for (AccountRules.Change change : changes) {
        calls.perform(leader, change);
        hasChanged = true;
      }
    }

    private void refresh() {
      if (hasChanged) {
        store = calls.read(leader, settings.runsEtcd(), clock.instant());
        hasChanged = false;
      }
    }
  }
}
