package io.kvorum.operator.users;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.SecretBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.dsl.NonDeletingOperation;
import io.fabric8.kubernetes.client.dsl.Resource;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.javaoperatorsdk.operator.Operator;
import io.javaoperatorsdk.operator.processing.event.ResourceID;
import io.kvorum.crds.ConditionType;
import io.kvorum.crds.Defaults;
import io.kvorum.crds.Finding;
import io.kvorum.crds.Reason;
import io.kvorum.crds.StoreUser;
import io.kvorum.crds.StoreUserSpec;
import io.kvorum.crds.StoreUserStatus;
import io.kvorum.node.net.users.ManagedUsers;
import io.kvorum.node.proto.etcd.AuthGrpc;
import io.kvorum.node.proto.etcd.AuthRoleAddRequest;
import io.kvorum.node.proto.etcd.AuthRoleAddResponse;
import io.kvorum.node.proto.etcd.AuthRoleDeleteRequest;
import io.kvorum.node.proto.etcd.AuthRoleDeleteResponse;
import io.kvorum.node.proto.etcd.AuthUserAddRequest;
import io.kvorum.node.proto.etcd.AuthUserAddResponse;
import io.kvorum.node.proto.etcd.AuthUserChangePasswordRequest;
import io.kvorum.node.proto.etcd.AuthUserChangePasswordResponse;
import io.kvorum.node.proto.etcd.AuthUserDeleteRequest;
import io.kvorum.node.proto.etcd.AuthUserDeleteResponse;
import io.kvorum.node.proto.etcd.AuthUserGrantRoleRequest;
import io.kvorum.node.proto.etcd.AuthUserGrantRoleResponse;
import io.kvorum.node.proto.etcd.AuthenticateRequest;
import io.kvorum.node.proto.etcd.AuthenticateResponse;
import io.kvorum.node.proto.tenancy.AccountsRequest;
import io.kvorum.node.proto.tenancy.AccountsResponse;
import io.kvorum.node.proto.tenancy.SetOwnerRequest;
import io.kvorum.node.proto.tenancy.SetOwnerResponse;
import io.kvorum.node.proto.tenancy.TenancyGrpc;
import io.kvorum.operator.CrudServer;
import io.kvorum.operator.Demo;
import io.kvorum.operator.SdkTimers;
import io.kvorum.operator.certificates.CertificateObserver;
import io.kvorum.operator.cluster.status.StatusBuilder;
import io.kvorum.operator.cluster.status.StepResult;
import io.kvorum.operator.kubernetes.ConditionList;
import io.kvorum.operator.kubernetes.EventRecorder;
import io.kvorum.operator.members.PodMapper;
import io.kvorum.operator.model.AccountsRecord;
import io.kvorum.operator.model.CertificateState;
import io.kvorum.operator.model.ClusterRecord;
import io.kvorum.operator.model.Decision;
import io.kvorum.operator.model.ReadResult;
import io.kvorum.operator.model.SourceRecord;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.model.StepOutcome;
import io.kvorum.operator.objects.Labels;
import io.kvorum.operator.store.AdminClient;
import io.kvorum.operator.store.MemberEndpoint;
import io.kvorum.operator.store.SeenRevisions;
import io.kvorum.testkit.Await;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/// What the loop of the StoreUser `app` reports, with a fake member.
final class UserStatusesTest {
  private static final String ROLE = "kvorum:user:app";
  private static final String REJECTED = "rejected";

  @AutoClose private final CrudServer server = new CrudServer();
  @AutoClose private final KubernetesClient client = server.createClient();
  private final EventRecorder events = new EventRecorder(client, "test");

  private final Set<String> otherRoles = ConcurrentHashMap.newKeySet();
  private final Map<String, String> passwords = new ConcurrentHashMap<>();
  private volatile boolean decided = true;
  private volatile boolean isFailing;
  private final Map<String, String> owners = new ConcurrentHashMap<>();
  private ClusterRecord record = ClusterRecord.NONE;
  private final List<Step> steps = new ArrayList<>();
  private boolean hasOpenMember;
  private boolean rejectsSteps;
  private ClusterAccounts cluster;
  private Server member;
  private UserReconciler reconciler;

  @BeforeEach
  void start() throws IOException {
    member =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addService(new FakeTenancy())
            .addService(new FakeAuth())
            .build()
            .start();
    otherRoles.add(ROLE);
    reconciler = new UserReconciler(client, events);
    cluster =
        reconciler.attach(
            Demo.cluster(""),
            new AdminClient(new SeenRevisions(), () -> {}),
            new CertificateObserver(client, () -> 1));
    publish("c1");
    // The first call of a JVM can take longer than its deadline.
    ClusterAccounts.Session session = cluster.session().orElseThrow();
    Await.until(
        "the member answers",
        Duration.ofMinutes(2),
        () -> session.observe(Instant.EPOCH).store().enabled());
    setPassword("first");
    apply(0, "24h");
  }

  @AfterEach
  void stop() {
    reconciler.detach(new ResourceID("demo", "default"));
    member.shutdownNow();
  }

  @Test
  void changedSecret_isNoticedWithoutAnEvent() {
    var operator =
        new Operator(config -> config.withKubernetesClient(client).withCloseClientOnStop(false));
    operator.register(reconciler);
    operator.start();
    try {
      await(operator, Reason.AS_EXPECTED);
      setPassword("");

      await(operator, Reason.INVALID_SECRET);
      assertThat(passwords).containsEntry("app", "first");
    } finally {
      operator.stop();
    }
  }

  @Test
  void secretFromAnEditor_losesItsLineBreaks_andAByteOrderMarkIsNamed() {
    setPassword("second\r\n\r\n");
    pass();
    assertThat(passwords).containsEntry("app", "second");

    setPassword("\uFEFFthird");
    assertThat(pass().toString()).contains("byte order mark");
    assertThat(passwords).containsEntry("app", "second");
  }

  @Test
  void rejectionByTheStore_isReported_untilItEnds() {
    pass();
    setPassword(REJECTED);

    StoreUserStatus status = pass();

    Finding why = ConditionList.ifTrue(status.conditions(), ConditionType.WAITING).orElseThrow();
    assertThat(why.reason()).isEqualTo(Reason.REQUEST_REJECTED);
    assertThat(why.message()).contains("the password is too weak");
    assertThat(status.username()).isEqualTo("app");
    setPassword("second");
    assertThat(ConditionList.holds(pass().conditions(), ConditionType.READY)).isTrue();
    assertThat(passwords).containsEntry("app", "second");
  }

  @Test
  void earlierCredentials_areListedWithTheirEnd_whileTheyWork() {
    assertThat(pass().previousUsernames()).isNull();
    Instant earliest = Instant.now().plus(Duration.ofDays(1)).minusSeconds(1);
    apply(1, "24h");

    StoreUserStatus status = pass();

    assertThat(status.previousUsernames()).containsExactly("app");
    assertThat(status.previousExpirationTime())
        .isBetween(earliest, Instant.now().plus(Duration.ofDays(1)));
    apply(1, "0s");
    assertThat(pass().previousExpirationTime()).isNull();
    assertThat(passwords).containsOnlyKeys("app~1");
  }

  @Test
  void reimport_isReported() {
    pass();

    cluster.publish(
        new ClusterAccounts.Cluster(Demo.settings(""), "c2", null, true, true, "", Set.of(), false),
        ClusterRecord.NONE);
    StoreUserStatus status = pass();

    assertThat(ConditionList.holds(status.conditions(), ConditionType.READY)).isFalse();
    assertThat(status.username()).isEqualTo("app");
  }

  /// A restore's Job may have given the first one to the operator and to root.
  @Test
  void operatorsPassword_isStillTried_afterItsSecretWasReplaced() {
    var settings = Demo.settings("auth: {}, tls: {peer: {source: None}}");
    cluster.publish(
        new ClusterAccounts.Cluster(settings, null, null, false, false, "first", Set.of(), false),
        ClusterRecord.NONE);
    var _ = cluster.sync(List.of(), List.of(), this::perform);
    AuthenticateRequest first = cluster.logins(settings).getFirst();

    client.secrets().inNamespace("default").withName("demo-operator").delete();
    cluster.publish(
        new ClusterAccounts.Cluster(settings, null, null, false, false, "second", Set.of(), false),
        ClusterRecord.NONE);
    var _ = cluster.sync(List.of(), List.of(), this::perform);

    assertThat(cluster.logins(settings)).hasSize(2).doesNotHaveDuplicates().endsWith(first);
  }

  @Test
  void deletedSecret_neitherEndsNorExtendsAnOverlap() {
    pass();
    apply(1, "24h");
    client.secrets().inNamespace("default").withName("app-credentials").delete();
    Instant until = pass().previousExpirationTime();
    client.secrets().inNamespace("default").withName("app-credentials").delete();

    assertThat(pass().previousExpirationTime()).isNotNull().isEqualTo(until);
    assertThat(passwords).containsOnlyKeys("app", "app~1");
  }

  @Test
  void restore_keepsAnOverlap_withItsLastPassword() {
    pass();
    setPassword("second");
    pass();
    setPassword("third");
    apply(1, "24h");
    Instant until = pass().previousExpirationTime();

    // The first is what an opening leaves of a user that was not verified in time.
    for (var backup : List.of(Map.<String, String>of(), Map.of("app", "first", "app~7", "other"))) {
      restore(backup);

      assertThat(pass().previousExpirationTime()).isEqualTo(until);
      assertThat(passwords).isEqualTo(Map.of("app", "second", "app~1", "third"));
    }
  }

  @Test
  void restore_fromBeforeAnAdoption_givesTheForeignPasswordNoOverlap() {
    pass();
    apply(1, "24h");
    pass();

    restore(Map.of("app", "foreign"));
    owners.clear();
    pass();

    assertThat(passwords).isEqualTo(Map.of("app", "first", "app~1", "first"));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void restore_endsTheOldPasswordOfEachRotation(boolean isImported) {
    rotateTwice();

    restore(Map.of("app", "revoked"));
    if (isImported) {
      owners.clear();
    }
    pass();

    assertThat(passwords).isEqualTo(Map.of("app", "first", "app~1", "first", "app~2", "first"));
  }

  @Test
  void restore_fromBeforeAnAdoption_deletesAForeignRotationBeforeTheTakeOver() {
    rotateTwice();
    var backup = AccountsResponse.newBuilder().setEnabled(true).setDecided(true);
    backup.addUsersBuilder().setName("app");
    var seen = ObservedAccounts.of(Demo.settings(""), StoredAccounts.of(backup.build()), false);
    Instant now = Instant.now();
    List<ObservedCredentials.Usable> all =
        Stream.of("app~2", "app~1", "app")
            .map(name -> new ObservedCredentials.Usable(name, null, true, true, now))
            .toList();
    var certificates = new ObservedCredentials(all.getFirst(), null, all.subList(1, 3));

    AccountStep step = new UserRules(seen, app().get()).next(List.of(), certificates, now);

    assertThat(((AccountStep.Update) step).changes()).startsWith(AccountRules.deleteUser("app"));
  }

  private void rotateTwice() {
    for (int rotation = 0; rotation <= 2; rotation++) {
      apply(rotation, "24h");
      pass();
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"INVALID_TENANT", "CLUSTER_NOT_FOUND"})
  void readmission_revivesOnlyTheRotationsThatStillWorked(Reason absence) {
    pass();
    apply(1, "24h");
    pass();
    apply(2, "24h");
    pass();
    passwords.remove("app");
    publish("c2");
    pass();

    new UserStatuses(client, events, app().get(), Instant.now())
        .report(new Finding(absence, "it was removed"));
    restore(Map.of());
    pass();

    assertThat(passwords).containsOnlyKeys("app~1", "app~2");
  }

  @Test
  void restore_revivesNoRotationThatWasDeletedByHand() {
    pass();
    apply(1, "24h");
    pass();
    passwords.remove("app");
    publish("c2");
    pass();

    restore(Map.of("app", "first"));
    pass();

    assertThat(passwords).containsOnlyKeys("app~1");
  }

  @Test
  void restore_createsNoOtherUser_thatTheSecretNames() {
    pass();
    apply(1, "24h");
    pass();
    var secret = client.secrets().inNamespace("default").withName("app-credentials").get();
    secret
        .getData()
        .put(
            "previous-2",
            Base64.getEncoder().encodeToString("root:mine".getBytes(StandardCharsets.UTF_8)));
    client.resource(secret).update();
    StoreUser withoutStatus = app().get();
    withoutStatus.setStatus(StoreUserStatus.EMPTY);
    client.resource(withoutStatus).updateStatus();

    restore(Map.of());
    pass();

    assertThat(passwords).containsOnlyKeys("app", "app~1");
  }

  @Test
  void restoredStore_withoutSpecAuth_isNotReady_untilItWasSeenOpen() {
    var settings = Demo.settings("");
    assertThat(settings.hasAdminPort()).isTrue();
    // On this clock no time slice ends.
    attach(InstantSource.fixed(Instant.now()));
    sync();
    assertThat(cluster.finding(settings)).isNull();

    restore(Map.of("app", "first"));

    assertThat(cluster.finding(settings)).isEqualTo(AuthRules.CONFIGURING);
    assertThat(cluster.finding(Demo.settings("paused: true"))).isNull();
    decided = true;
    sync();
    cluster.close();
    assertThat(cluster.finding(settings)).isNull();
  }

  @Test
  void memberThatIsDown_isClosedOnceAPasswordChanges_andOpenedAfterTheStoreHasIt() {
    var settings = Demo.settings("");
    var leader = new MemberEndpoint("127.0.0.1", member.getPort(), "demo-1", null);
    Pod pod = client.resource(Demo.pod(settings)).create();
    pass();
    sync(leader, pod);
    assertThat(cluster.awaitedByNewPod(List.of(app().get()), List.of(), false)).isEmpty();
    sync(null, pod);
    pass();
    sync(null, pod);
    assertThat(awaitedBy(pod)).isEmpty();

    setPassword("second");
    pass();
    sync(null, pod);

    assertThat(awaitedBy(pod)).isNotEmpty();
    assertThat(steps).last().isInstanceOf(Step.CloseMember.class);
    sync(leader, pod);
    assertThat(owners).doesNotContainKey(ManagedUsers.AGREED_ROLE);
    assertThat(cluster.finding(settings)).isEqualTo(AuthRules.CONFIGURING);
    pass();
    sync(leader, pod);
    assertThat(passwords).containsEntry("app", "second");
    assertThat(owners).containsEntry(ManagedUsers.AGREED_ROLE, awaitedBy(pod));
    assertThat(cluster.finding(settings)).isNull();
  }

  @Test
  void newOperator_closesNoMemberOfAnUnchangedStore_andReportsARejection() {
    Pod pod = client.resource(Demo.pod(Demo.settings(""))).create();
    pass();
    sync(new MemberEndpoint("127.0.0.1", member.getPort(), "demo-1", null), pod);
    assertThat(AccountsRecord.of(record).agreed()).isNotNull();

    attach(InstantSource.fixed(Instant.now()));
    sync(null, pod);
    assertThat(awaitedBy(pod)).isEmpty();

    setPassword("second");
    attach(InstantSource.fixed(Instant.now()));
    rejectsSteps = true;
    sync(null, pod);
    assertThat(cluster.finding(Demo.settings("")))
        .asString()
        .contains("CloseMember for demo-", "webhook");
  }

  /// If it were deleted during an outage, the hash would be the recorded one again, and the members
  /// would come back open, with its account.
  @ParameterizedTest(name = "saved: {0}")
  @ValueSource(booleans = {true, false})
  void userThatComesWhileAnAgreementIsSaved_getsNoAccountUnderIt(boolean isSaved) {
    pass();
    var saves = new ArrayList<Step.UpdateClusterState>();
    for (int slices = 0; slices < 5 && saves.isEmpty(); slices++) {
      var _ =
          cluster.sync(
              List.of(app().get()),
              List.of(),
              step -> {
                saves.add((Step.UpdateClusterState) step);
                return isSaved ? new StepOutcome.Applied() : new StepOutcome.Rejected("no");
              });
    }
    assertThat(AccountsRecord.of(saves.getFirst().clusterRecord()).agreed()).isNotNull();

    var late = new StoreUser();
    late.getMetadata().setName("late");
    late.getMetadata().setNamespace("default");
    late.setSpec(app().get().getSpec());
    var _ = reconciler.pass(client.resource(late).create(), List.of());

    assertThat(passwords.containsKey("late")).isEqualTo(!isSaved);
  }

  @Test
  void timeInWhichTheOperatorCouldNotWork_costsNoUser() {
    var leader = new MemberEndpoint("127.0.0.1", member.getPort(), "demo-1", null);
    Pod pod = client.resource(podAwaiting("id")).create();
    pass();
    var now = new AtomicReference<>(Instant.now());
    attach(now::get);
    sync(leader, pod);

    now.set(now.get().plus(Duration.ofMinutes(1)));
    sync(leader, pod);

    assertThat(passwords).containsKey("app");
    for (int seconds = 0; seconds < AuthRules.MAX_WAIT_AFTER_OUTAGE.toSeconds(); seconds += 5) {
      now.set(now.get().plusSeconds(5));
      sync(leader, pod);
    }
    assertThat(passwords).as("after a whole wait for its loop").doesNotContainKey("app");
    assertThat(owners).containsEntry(ManagedUsers.AGREED_ROLE, "id");
  }

  /// A client that lists the members passes by the Service.
  @Test
  void membersOnVolumesThatMayBeOutdated_stayClosed_untilThatIsDecided() {
    var leader = new MemberEndpoint("127.0.0.1", member.getPort(), "demo-1", null);
    Pod pod = client.resource(podAwaiting("id")).create();
    record =
        record.withSource(SourceRecord.of("", SourceRecord.Verdict.OUTDATED, "", Instant.EPOCH));
    sync(leader, pod);
    pass();
    sync(leader, pod);
    assertThat(owners).doesNotContainKey(ManagedUsers.AGREED_ROLE);

    var withoutUsers =
        new ClosingRules.Observed(
            ClosingRules.State.DOWN,
            List.of(),
            new Declaration(null, false, false, ""),
            ClosingRules.Progress.PENDING,
            "new");
    assertThat(ClosingRules.ofNewPod(record, withoutUsers, false)).contains("new");

    record = record.withSource(SourceRecord.of("", SourceRecord.Verdict.UNUSED, "", Instant.EPOCH));
    sync(leader, pod);
    assertThat(owners).containsEntry(ManagedUsers.AGREED_ROLE, "id");
  }

  @Test
  void memberBesideOneThatServes_isOpenedAtOnce_andCostsNoUser() {
    var leader = new MemberEndpoint("127.0.0.1", member.getPort(), "demo-1", null);
    Pod pod = client.resource(podAwaiting("id")).create();
    pass();
    attach(InstantSource.fixed(Instant.now()));
    hasOpenMember = true;

    sync(leader, pod);

    assertThat(owners).containsEntry(ManagedUsers.AGREED_ROLE, "id");
    assertThat(passwords).containsKey("app");
  }

  @Test
  void onlyMember_isNotClosedByARollingEdit_unlessAPasswordHasChanged() {
    Pod pod = client.resource(Demo.pod(Demo.settings(""))).create();
    pass();
    sync(new MemberEndpoint("127.0.0.1", member.getPort(), "demo-1", null), pod);
    sync(null, pod);

    assertThat(cluster.awaitedByNewPod(List.of(app().get()), List.of(), true)).isEmpty();
    setPassword("second");
    pass();
    assertThat(cluster.awaitedByNewPod(List.of(app().get()), List.of(), true)).isPresent();
  }

  private static Pod podAwaiting(String id) {
    Pod pod = Demo.pod(Demo.settings(""));
    pod.getMetadata().getAnnotations().put(Labels.AWAITED_ACCOUNTS, id);
    return pod;
  }

  /// A drain that evicts the operator and a member makes this the new operator's first step.
  @Test
  void newPodOfAServingStore_waitsForNoId_underANewOperator() {
    var leader = new MemberEndpoint("127.0.0.1", member.getPort(), "demo-1", null);

    cluster.publish(
        new ClusterAccounts.Cluster(
            Demo.settings(""), "c1", leader, false, true, "", Set.of("old"), true),
        record);

    assertThat(cluster.awaitedByNewPod(List.of(app().get()), List.of(), false)).isEmpty();
  }

  private String awaitedBy(Pod pod) {
    return PodMapper.annotation(client.resource(pod).get(), Labels.AWAITED_ACCOUNTS);
  }

  /// A pass of the cluster's loop. Other CAs make it due at once, and it may need several time
  /// slices.
  private void sync(@Nullable MemberEndpoint leader, Pod pod) {
    String awaited = awaitedBy(pod);
    cluster.publish(
        new ClusterAccounts.Cluster(
            Demo.settings(""),
            "c1",
            leader,
            false,
            true,
            UUID.randomUUID().toString(),
            awaited.isEmpty() ? Set.of() : Set.of(awaited),
            hasOpenMember || owners.getOrDefault(ManagedUsers.AGREED_ROLE, "").contains(awaited)),
        record);
    for (int slices = 0; slices < 5; slices++) {
      var pods = ClosingObserver.pods(Demo.settings(""), List.of(client.resource(pod).get()));
      var _ = cluster.sync(List.of(app().get()), pods, this::perform);
    }
  }

  /// Otherwise nothing would revoke its account soon, if the event of its deletion were dropped.
  @Test
  void withoutSpecAuth_firstUserWakesTheCluster_once() {
    var _ = cluster.sync(List.of(), List.of(), this::perform);
    assertThat(cluster.needsPolling(Demo.settings(""))).isFalse();
    var wakeUps = new AtomicInteger();
    cluster.onDemand(wakeUps::incrementAndGet);

    pass();

    assertThat(passwords).containsKey("app");
    assertThat(wakeUps).hasValue(1);
    assertThat(cluster.needsPolling(Demo.settings(""))).isTrue();
  }

  @Test
  void withoutSpecAuth_pollingGoesOn_untilTheLastAccountIsRevoked() {
    var settings = Demo.settings("");
    pass();
    var now = new AtomicReference<>(Instant.now());
    attach(now::get);
    sync();
    app().delete();

    isFailing = true;
    now.set(now.get().plusSeconds(5));
    var _ = cluster.sync(List.of(), List.of(), this::perform);

    assertThat(passwords).containsKey("app");
    assertThat(cluster.needsPolling(settings)).isTrue();
    isFailing = false;
    now.set(now.get().plusSeconds(5));
    for (int slices = 0; slices < 5; slices++) {
      var _ = cluster.sync(List.of(), List.of(), this::perform);
    }
    assertThat(passwords).doesNotContainKey("app");
    assertThat(cluster.needsPolling(settings)).isFalse();
    cluster.close();
  }

  @Test
  void failingRead_isReported_alsoWithoutSpecAuth() {
    var now = new AtomicReference<>(Instant.now());
    attach(now::get);
    member.shutdownNow();
    now.set(Instant.now().plus(Duration.ofMinutes(1)));

    var _ = cluster.sync(List.of(), List.of(), this::perform);
    cluster.close();

    assertThat(cluster.finding(Demo.settings("")))
        .asString()
        .contains("cannot update the accounts");
  }

  @Test
  void undeclaredUsers_ofRestoredData_areNamedInAWarningAndAnEvent() {
    passwords.putAll(Map.of("app~1", "own", "old~2", "revoked", "root", "revoked"));
    owners.put(ROLE, "uid");

    assertThat(news()).noneMatch(each -> each.reason() == Reason.UNDECLARED_USERS);
    decided = false;
    assertThat(news()).noneMatch(each -> each.reason() == Reason.UNDECLARED_USERS);
    decided = true;
    passwords.put("later", "made by hand");
    assertThat(news()).anyMatch(each -> each.message().endsWith("these 1: old~2"));
    assertThat(news())
        .filteredOn(each -> each.reason() == Reason.UNDECLARED_AUTH)
        .singleElement()
        .asString()
        .contains("only earlier passwords work", "rootPasswordSecretRef");
  }

  private List<Finding> news() {
    attach(InstantSource.fixed(Instant.EPOCH));
    sync();
    cluster.close();
    var observed =
        Demo.observed(
            ClusterRecord.NONE,
            List.of(),
            new ReadResult.Known<>(List.of()),
            CertificateState.NONE);
    var result =
        new StepResult(
            new Decision(new Step.Done(""), List.of()),
            new StepOutcome.Nothing(),
            null,
            null,
            cluster.warnings());
    return StatusBuilder.news(
        null, StatusBuilder.of(Demo.cluster(""), Demo.settings(""), observed, Map.of(), result));
  }

  @Test
  void certificateOfAPredecessor_isReported_ifAnotherCaHasIssuedIt() {
    assertThat(reported("auth: {}, tls: {client: {source: Secret, secretName: own}}"))
        .contains("for app, that works too until it expires");
    assertThat(reported(Demo.CLIENT_TLS)).doesNotContain("certificate");
    assertThat(reported("")).doesNotContain("certificate");
  }

  @Test
  void userWithoutPermissions_getsAWarning() {
    assertThat(pass().warnings()).map(Finding::reason).containsExactly(Reason.UNUSUAL_PERMISSIONS);
  }

  @Test
  void permissionsThatNobodyEnforces_areReadyOnlyIfTheSpecSaysSo() {
    assertThat(reported("")).contains("InvalidUser", "add auth: {enabled: true}");
    assertThat(ConditionList.holds(app().get().getStatus().conditions(), ConditionType.READY))
        .isFalse();
    assertThat(app().get().getStatus().secretName()).isEqualTo("app-credentials");

    assertThat(reported("auth: {enabled: false}")).contains("nothing is enforced");
    assertThat(ConditionList.holds(app().get().getStatus().conditions(), ConditionType.READY))
        .isTrue();
  }

  private String reported(String spec) {
    var store = StoredAccounts.of(AccountsResponse.getDefaultInstance());
    var usable = new ObservedCredentials.Usable("app", null, true, true, Instant.EPOCH);
    new UserStatuses(client, events, app().get(), Instant.now())
        .report(
            new AccountStep.Report(null, true),
            ObservedAccounts.of(Demo.settings(spec), store, false),
            new ObservedCredentials(usable, null, List.of()));
    return String.valueOf(app().get().getStatus().conditions());
  }

  private void attach(InstantSource clock) {
    cluster =
        new ClusterAccounts(
            client,
            new AdminClient(new SeenRevisions(), () -> {}),
            new CertificateObserver(client, () -> 1),
            clock,
            () -> {});
    publish("c1");
  }

  @Test
  void restore_revivesNoPassword_whoseChangeTheSecretHadMissed() {
    pass();
    var stale = client.secrets().inNamespace("default").withName("app-credentials").get();
    setPassword("second");
    pass();
    stale.getMetadata().setResourceVersion(null);
    client.resource(stale).update();
    apply(1, "24h");
    pass();

    restore(Map.of("app", "first"));
    pass();

    assertThat(passwords).containsOnlyKeys("app~1");
  }

  @Test
  void recreatedObject_takesNoCredentialsFromTheSecretOfItsPredecessor() {
    pass();
    recreate(0);
    assertThat(passwords).containsOnlyKeys("app").doesNotContainValue("first");
    recreate(1);
    assertThat(passwords).containsOnlyKeys("app~1");
  }

  private void recreate(int rotation) {
    app().delete();
    apply(Map.of("rotation", rotation));
    pass();
  }

  private void restore(Map<String, String> backup) {
    passwords.clear();
    passwords.putAll(backup);
    decided = backup.isEmpty();
    publish("restored" + backup.size());
  }

  private void publish(String id) {
    var leader = new MemberEndpoint("127.0.0.1", member.getPort(), "demo-1", null);
    record = record.formed(id);
    cluster.publish(
        new ClusterAccounts.Cluster(
            Demo.settings(""), id, leader, false, true, "", Set.of(), false),
        record);
  }

  /// Passes of the cluster's loop without Pods, until it needs no step of the cluster.
  private void sync() {
    int before;
    do {
      before = steps.size();
      var _ = cluster.sync(List.of(app().get()), List.of(), this::perform);
    } while (steps.size() > before);
  }

  private StepOutcome perform(Step step) {
    if (rejectsSteps) {
      return new StepOutcome.Rejected("a webhook is down");
    }
    steps.add(step);
    ClusterAccounts.Session session = cluster.session().orElseThrow();
    switch (step) {
      case Step.UpdateClusterState save -> {
        record = save.clusterRecord();
        cluster.publish(session.cluster(), record);
      }
      case Step.CloseMember close -> {
        return ClosingSteps.close(client, "default", close, _ -> {});
      }
      case Step.OpenStore open -> {
        try (var stores = new AdminClient(new SeenRevisions(), () -> {})) {
          ClosingSteps.open(stores, session.leader(), open);
        }
      }
      default -> throw new AssertionError(step);
    }
    return new StepOutcome.Applied();
  }

  private Resource<StoreUser> app() {
    return client.resources(StoreUser.class).inNamespace("default").withName("app");
  }

  private StoreUserStatus pass() {
    assertThat(reconciler.pass(app().get(), List.of())).isTrue();
    return app().get().getStatus();
  }

  private void await(Operator operator, Reason reason) {
    SdkTimers.skipUntil(
        operator,
        "Ready has the reason " + reason,
        () ->
            ConditionList.hasReason(
                app().get().getStatus().conditions(), ConditionType.READY, reason));
  }

  private void apply(int rotation, String overlap) {
    apply(
        Map.of(
            "rotation",
            rotation,
            "overlap",
            overlap,
            "passwordSecretRef",
            Map.of("name", "given")));
  }

  private void apply(Map<String, Object> credentials) {
    StoreUser user = Objects.requireNonNullElseGet(app().get(), StoreUser::new);
    user.getMetadata().setName("app");
    user.getMetadata().setNamespace("default");
    user.getMetadata().setResourceVersion(null);
    user.setSpec(
        Defaults.apply(
            Map.of(
                "clusterRef",
                Map.of("name", "demo"),
                "credentials",
                credentials,
                "existingUser",
                "Adopt"),
            StoreUserSpec.class));
    client.resource(user).createOr(NonDeletingOperation::update);
  }

  private void setPassword(String password) {
    client
        .resource(
            new SecretBuilder()
                .withNewMetadata()
                .withName("given")
                .withNamespace("default")
                .endMetadata()
                .addToData(
                    "password",
                    Base64.getEncoder().encodeToString(password.getBytes(StandardCharsets.UTF_8)))
                .build())
        .createOr(NonDeletingOperation::update);
  }

  private static <T> void reply(StreamObserver<T> answer, T response) {
    answer.onNext(response);
    answer.onCompleted();
  }

  private final class FakeTenancy extends TenancyGrpc.TenancyImplBase {
    @Override
    public void accounts(AccountsRequest request, StreamObserver<AccountsResponse> answer) {
      if (isFailing) {
        answer.onError(Status.DEADLINE_EXCEEDED.asException());
        return;
      }
      var accounts = AccountsResponse.newBuilder().setEnabled(true).setDecided(decided);
      otherRoles.forEach(role -> accounts.addRolesBuilder().setName(role));
      owners.forEach((role, owner) -> accounts.addRolesBuilder().setName(role).setOwner(owner));
      for (String name : passwords.keySet()) {
        List<String> roles =
            ManagedUsers.isReserved(name) ? List.of("root", Grant.USER_ROLE + name) : List.of(ROLE);
        accounts.addUsersBuilder().setName(name).addAllRoles(roles);
      }
      reply(answer, accounts.build());
    }

    @Override
    public void setOwner(SetOwnerRequest request, StreamObserver<SetOwnerResponse> answer) {
      owners.put(request.getRole(), request.getOwner());
      reply(answer, SetOwnerResponse.getDefaultInstance());
    }
  }

  private final class FakeAuth extends AuthGrpc.AuthImplBase {
    /// The operator tries only passwords that it has not set.
    @Override
    public void authenticate(
        AuthenticateRequest request, StreamObserver<AuthenticateResponse> answer) {
      answer.onError(
          Status.INVALID_ARGUMENT.withDescription("authentication failed").asException());
    }

    @Override
    public void roleAdd(AuthRoleAddRequest request, StreamObserver<AuthRoleAddResponse> answer) {
      otherRoles.add(request.getName());
      reply(answer, AuthRoleAddResponse.getDefaultInstance());
    }

    @Override
    public void roleDelete(
        AuthRoleDeleteRequest request, StreamObserver<AuthRoleDeleteResponse> answer) {
      otherRoles.remove(request.getRole());
      owners.remove(request.getRole());
      reply(answer, AuthRoleDeleteResponse.getDefaultInstance());
    }

    @Override
    public void userAdd(AuthUserAddRequest request, StreamObserver<AuthUserAddResponse> answer) {
      passwords.put(request.getName(), request.getPassword());
      reply(answer, AuthUserAddResponse.getDefaultInstance());
    }

    @Override
    public void userGrantRole(
        AuthUserGrantRoleRequest request, StreamObserver<AuthUserGrantRoleResponse> answer) {
      reply(answer, AuthUserGrantRoleResponse.getDefaultInstance());
    }

    @Override
    public void userDelete(
        AuthUserDeleteRequest request, StreamObserver<AuthUserDeleteResponse> answer) {
      passwords.remove(request.getName());
      reply(answer, AuthUserDeleteResponse.getDefaultInstance());
    }

    @Override
    public void userChangePassword(
        AuthUserChangePasswordRequest request,
        StreamObserver<AuthUserChangePasswordResponse> answer) {
      if (request.getPassword().equals(REJECTED)) {
        answer.onError(
            Status.INVALID_ARGUMENT.withDescription("the password is too weak").asException());
        return;
      }
      // etcd gives no password to a user that was added without one.
      passwords.computeIfPresent(
          request.getName(), (_, last) -> last.isEmpty() ? last : request.getPassword());
      reply(answer, AuthUserChangePasswordResponse.getDefaultInstance());
    }
  }
}
