package io.kvorum.operator.certificates;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.SecretBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.dsl.PodResource;
import io.fabric8.kubernetes.client.server.mock.EnableKubernetesMockClient;
import io.kvorum.node.net.tls.Trust;
import io.kvorum.operator.Demo;
import io.kvorum.operator.model.CertificateState;
import io.kvorum.operator.model.ObservedState;
import io.kvorum.operator.model.Plane;
import io.kvorum.operator.model.Situation;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.model.StepOutcome;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.operator.objects.Labels;
import io.kvorum.operator.objects.PodPolicy;
import io.kvorum.operator.objects.PodTemplate;
import io.kvorum.operator.store.MemberEndpoint.Certificates;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SplittableRandom;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// The certificates that members get from each source, over their lifetime.
@EnableKubernetesMockClient(https = false, crud = true)
@Tag("kubernetes")
final class CertificateStepsIT {

  private static final Certificates EMPTY = new Certificates("any", Map.of());
  private static final String OWN = "{peer: {source: Secret, secretRef: {name: own}}}";
  private static final String BOTH = "{client: {source: Operator}}";
  private static final String GIVEN = "{client: {source: Secret, secretRef: {name: own}%s}}";
  private static final Duration WEEK = Duration.ofDays(7);
  private static final int MOST_STEPS = 20;
  private static final String BUNDLE = "demo-peer-bundle";
  private static final String FOR_CLIENTS = "demo-client-bundle";
  private static final String SEPARATE = GIVEN.formatted(", clientCASecretRef: {name: clients}");
  private static final List<String> HOSTS = List.of("*.demo-peer.default.svc");

  @SuppressWarnings("NullAway.Init") // The extension fills it in.
  private KubernetesClient client;

  private final Instant now = Instant.now();

  private static ClusterSettings settings(String tls) {
    return Demo.settings("tls: " + tls);
  }

  @BeforeEach
  void createPod() {
    client.resource(Demo.pod(settings(BOTH))).create();
  }

  private PodResource pod() {
    return client.pods().inNamespace("default").withName("demo-1");
  }

  private List<Pod> pods() {
    return client.pods().inNamespace("default").list().getItems();
  }

  /// The Pod gets an address at which nobody answers.
  private void silencePod() {
    pod().edit(pod -> pod.edit().withNewStatus().withPodIP("127.255.255.254").endStatus().build());
  }

  private CertificateState keep(String tls, int daysAgo) {
    return keep(settings(tls), now.minus(Duration.ofDays(daysAgo)));
  }

  /// Takes steps until none is left.
  private CertificateState keep(ClusterSettings settings, Instant time) {
    for (int steps = 0; step(settings, time); steps++) {
      assertThat(steps).isLessThan(MOST_STEPS);
    }
    return new CertificateObserver(client, () -> 1).observe(settings, pods(), time);
  }

  /// Takes the next step, and returns whether there was one.
  private boolean step(ClusterSettings settings, Instant time) {
    var observer = new CertificateObserver(client, () -> 1);
    ObservedState observed = Demo.observed(observer.observe(settings, pods(), time));
    Optional<Step> next =
        TlsRotationRules.next(new Situation(settings.desired(), observed)).findFirst();
    next.ifPresent(step ->
        assertThat(
                step instanceof Step.RefreshMount refresh
                    ? observer.steps(settings).perform(refresh, _ -> {})
                    : observer.steps(settings).perform((Step.UpdateCertificates) step))
            .isEqualTo(new StepOutcome.Applied()));
    return next.isPresent();
  }

  private static void assertTrust(Certificates server, Certificates caller)
      throws CertificateException {
    assertThat(admits(server, caller)).as("the members admit the caller").isTrue();
    assertThat(caller.chain("ca.crt"))
        .anyMatch(each -> CertificateCheck.isTrustAnchorOf(each, server));
  }

  private static boolean admits(Certificates server, Certificates caller)
      throws CertificateException {
    String key = server.secret().equals(BUNDLE) ? "ca.crt" : PodTemplate.CLIENT_CA;
    if (server.pem(key).isEmpty()) {
      return false;
    }
    Trust trust = Trust.in(server.chain(key), _ -> {});
    X509Certificate[] shown = caller.chain("tls.crt").toArray(X509Certificate[]::new);
    return catchThrowable(() -> trust.checkClientTrusted(shown, "EC")) == null;
  }

  private Certificates read(String name) {
    return new Secrets(client, settings(OWN)).read(name);
  }

  private Certificates issued(List<String> hosts) throws GeneralSecurityException {
    return OperatorCa.of(EMPTY, now).issue(EMPTY, "member", hosts);
  }

  private void secret(String name, Certificates content) {
    var secret =
        new SecretBuilder().withNewMetadata().withName(name).withNamespace("default").endMetadata();
    content
        .pems()
        .forEach((key, pem) ->
            secret.addToData(
                key, Base64.getEncoder().encodeToString(pem.getBytes(StandardCharsets.UTF_8))));
    client.resource(secret.build()).createOr(existing -> existing.update());
  }

  @Test
  void applicationsCertificate_opensNoPeerPort() throws Exception {
    assertThat(keep(BOTH, 0).usable()).isTrue();

    X509Certificate[] app =
        read("demo-client-app").chain("tls.crt").toArray(X509Certificate[]::new);
    Trust.in(read("demo-client-bundle").chain("ca.crt"), _ -> {}).checkClientTrusted(app, "EC");
    assertThatThrownBy(
            () -> Trust.in(read(BUNDLE).chain("ca.crt"), _ -> {}).checkClientTrusted(app, "EC"))
        .isInstanceOf(CertificateException.class);
  }

  @Test
  void peersAuthority_isReported_whereverClientsHaveIt() throws Exception {
    String tls =
        "{peer: {source: Secret, secretRef: {name: peers}}, client: {source: Secret, secretRef: {name: own}, caOverlap: 0s%s}}";
    OperatorCa ofPeers = OperatorCa.of(EMPTY, now);
    secret("peers", ofPeers.issue(EMPTY, "member", HOSTS));
    secret("own", issued(HOSTS));
    assertThat(keep(tls.formatted(""), 0).sharedAuthority()).isNull();

    String separate = tls.formatted(", clientCASecretRef: {name: peers}");
    assertThat(keep(separate, 0).sharedAuthority()).contains("CN=any");
    assertThat(keep(tls.formatted(""), 0).sharedAuthority()).isNull();

    secret("own", ofPeers.issue(EMPTY, "server", HOSTS));
    CertificateState shared = keep(tls.formatted(""), 0);
    assertThat(shared.sharedAuthority()).contains("CN=any");
    assertThat(shared.fault()).as("renewals go on").isNull();
  }

  /// Takes all steps that are due. The members serve this application after each of them.
  private void keepServing(Certificates application, String tls, Instant time)
      throws CertificateException {
    while (step(settings(tls), time)) {
      assertTrust(read("demo-client-bundle"), application);
    }
  }

  private void deleteClientAuthority() {
    client.secrets().inNamespace("default").withName("demo-client-ca").delete();
  }

  private Optional<String> overlap(String tls, Instant time) {
    CertificateState state = keep(settings(tls), time);
    assertThat(TlsRotationRules.progress(state)).as("what keeps the cluster from Ready").isEmpty();
    return TlsRotationRules.overlap(state);
  }

  private String weekAfter(Instant start) {
    return "until " + start.plus(WEEK).truncatedTo(ChronoUnit.SECONDS);
  }

  @Test
  void newAuthority_givesApplicationsAWeek() throws Exception {
    keep(BOTH, 0);
    Certificates first = read("demo-client-app");
    deleteClientAuthority();
    keepServing(first, BOTH, now);
    Certificates reloaded = read("demo-client-app");
    keepServing(first, BOTH, now.plus(WEEK).minusSeconds(2));
    assertThat(overlap(BOTH, now.plus(Duration.ofDays(6))))
        .get()
        .asString()
        .contains(weekAfter(now));

    keepServing(reloaded, BOTH, now.plus(WEEK));
    assertThat(overlap(BOTH, now.plus(WEEK))).isEmpty();
    for (String secret : List.of("demo-client-app", "demo-client-bundle")) {
      assertThat(read(secret).chain("ca.crt")).doesNotContainAnyElementsOf(first.chain("ca.crt"));
    }
  }

  @Test
  void renewedAuthority_needsNoOverlap() throws Exception {
    Instant due = now.minus(Duration.ofDays(2_434));
    keep(settings(BOTH), due);
    keep(BOTH, 2);
    Certificates before = read("demo-client-app");
    keepServing(before, BOTH, now);
    assertThat(read("demo-client-bundle").chain("ca.crt"))
        .doesNotContainAnyElementsOf(before.chain("ca.crt"));
  }

  @Test
  void overlap_waitsForMembersToBegin_butNotWhileItRuns() throws Exception {
    keep(BOTH, 0);
    String first = read("demo-client-app").pem("tls.crt");
    pod().delete();
    client.resource(Demo.pod(settings(BOTH))).create();
    silencePod();
    deleteClientAuthority();
    assertThat(TlsRotationRules.progress(keep(BOTH, 0))).get().asString().contains("demo-1");
    assertThat(read("demo-client-app").pem("tls.crt")).isEqualTo(first);

    pod().edit(pod -> pod.edit().withStatus(null).build());
    keep(BOTH, 0);
    silencePod();
    assertThat(overlap(BOTH, now)).isPresent();
  }

  @Test
  void overlap_beginsAgain_withAnotherAuthorityOrALostSecret() throws Exception {
    keep(BOTH, 3);
    Certificates first = read("demo-client-app");
    deleteClientAuthority();
    keep(BOTH, 2);
    deleteClientAuthority();
    Instant yesterday = now.minus(Duration.ofDays(1));
    assertThat(overlap(BOTH, yesterday)).get().asString().contains(weekAfter(yesterday));
    client.secrets().inNamespace("default").withName("demo-client-app").delete();
    assertThat(overlap(BOTH, now)).get().asString().contains(weekAfter(now));
    assertTrust(read("demo-client-bundle"), first);
  }

  @Test
  void overlap_endsSooner_ifTheOwnerAsks() throws Exception {
    keep(BOTH, 1);
    deleteClientAuthority();
    assertThat(overlap(BOTH, now.minusSeconds(301))).isPresent();
    assertThat(overlap("{client: {source: Operator, caOverlap: 5m}}", now)).isEmpty();
    assertThat(read("demo-client-bundle").chain("ca.crt")).hasSize(1);
  }

  @Test
  void overlap_endsBeforeTheMembersCertificateExpires() {
    String tls = "{client: {source: Operator, caOverlap: 9999h}}";
    Instant expiry = Objects.requireNonNull(keep(tls, 0).expiries().get(Plane.CLIENT));
    deleteClientAuthority();
    assertThat(overlap(tls, now)).get().asString().contains("until " + expiry.minusSeconds(3_600));
  }

  @Test
  void anotherIssuersCertificate_isServedAtOnce_andItsOldClientsStayTrusted() throws Exception {
    String tls = GIVEN.formatted("");
    Certificates old = issued(HOSTS);
    secret("own", old);
    keep(tls, 0);
    Certificates current = issued(HOSTS);
    secret("own", current);

    CertificateState state = keep(tls, 0);
    assertTrust(read(FOR_CLIENTS), current);
    assertThat(TlsRotationRules.heldBack(settings(tls).spec().tls().client(), state)).isEmpty();
    assertThat(overlap(tls, now.plus(WEEK).minusSeconds(2)))
        .get()
        .asString()
        .contains(weekAfter(now));
    assertThat(admits(read(FOR_CLIENTS), old)).isTrue();

    assertThat(overlap(tls, now.plus(WEEK))).isEmpty();
    assertThat(admits(read(FOR_CLIENTS), old)).isFalse();
    assertThat(read(FOR_CLIENTS).pems()).containsAllEntriesOf(current.pems());
  }

  @Test
  void silentMember_holdsUpAnotherIssuer_onlyIfTheOperatorNeedsItsClientPort() throws Exception {
    String tls = GIVEN.formatted("");
    for (String spec : List.of("tls: " + tls, "engine: Etcd, version: v3.6.18, tls: " + tls)) {
      ClusterSettings settings = Demo.settings(spec);
      pod().delete();
      client.resource(Demo.pod(settings)).create();
      secret("own", issued(HOSTS));
      keep(settings, now);
      silencePod();
      secret("own", issued(HOSTS));

      keep(settings, now);
      assertThat(read(FOR_CLIENTS).pem("tls.crt").equals(read("own").pem("tls.crt")))
          .isEqualTo(settings.hasAdminPort());
    }
  }

  @Test
  void heldBackCertificate_hasAWarning_andIsServedWhenTheOwnerAsks() throws Exception {
    keep(BOTH, 0);
    Certificates first = read("demo-client-app");
    Certificates own = issued(List.of(HOSTS.getFirst(), "db.example"));
    secret("own", own);
    String tls = GIVEN.formatted(", newIssuer: HoldBack");
    keepServing(first, tls, now);
    assertThat(overlap(tls, now)).get().asString().contains(weekAfter(now), "with the new names");
    assertThat(TlsRotationRules.heldBack(settings(tls).spec().tls().client(), keep(tls, 0)))
        .get()
        .asString()
        .contains("cannot connect");

    keep(tls.replace("HoldBack", "Serve"), 0);
    assertTrust(read(FOR_CLIENTS), own);
    assertThat(admits(read(FOR_CLIENTS), first)).isTrue();
  }

  @Test
  void authorityThatIsOnlyRemoved_isDistrustedAtOnce() throws Exception {
    Certificates own = issued(HOSTS);
    Certificates leaked = issued(HOSTS);
    secret("own", own.with("ca.crt", own.pem("ca.crt") + leaked.pem("ca.crt")));
    keep(GIVEN.formatted(""), 0);
    assertThat(admits(read(FOR_CLIENTS), leaked)).isTrue();

    secret("own", own);
    assertThat(overlap(GIVEN.formatted(""), now)).isEmpty();
    assertThat(admits(read(FOR_CLIENTS), leaked)).isFalse();
  }

  @Test
  void separateAuthority_admitsItsClients_andNoneOfTheMembersAuthority() throws Exception {
    Certificates own = issued(HOSTS);
    secret("own", own);
    assertThat(keep(SEPARATE, 0).fault()).contains("Secret clients", "no certificate in ca.crt");
    Certificates application = issued(List.of()).with("tls.key", "");
    secret("clients", application);
    assertThat(keep(SEPARATE, 0).fault()).isNull();

    assertTrust(read(FOR_CLIENTS), application.with("ca.crt", own.pem("ca.crt")));
    assertThat(admits(read(FOR_CLIENTS), own)).isFalse();
    assertThat(read(FOR_CLIENTS).pems()).containsAllEntriesOf(own.pems());
    assertThat(keep(Demo.settings("engine: Etcd, version: v3.6.18, tls: " + SEPARATE), now).fault())
        .contains("needs the engine Kvorum");
  }

  @Test
  void import_doesNotAdmitTheClientsOfTheServersAuthority_ifItsSourceHasAnother() throws Exception {
    Certificates own = issued(HOSTS);
    secret("own", own);
    secret("clients", issued(List.of()));
    String plain = GIVEN.formatted("");

    CertificateState state = keep(importing(plain, "clients"), now);

    assertThat(state.fault()).contains("importFrom.certSecretRef", "clientCASecretRef");
    assertThat(state.usable()).isFalse();
    assertThat(keep(importing(SEPARATE, "clients"), now).fault()).isNull();
    assertThat(admits(read(FOR_CLIENTS), own)).isFalse();
  }

  @Test
  void import_needsNoSeparateAuthority_ifItsSourceHasNone_orItsMembersDoWithout() throws Exception {
    secret("own", issued(HOSTS));
    secret("clients", issued(List.of()));

    assertThat(keep(importing(GIVEN.formatted(""), "own"), now).fault()).isNull();
    assertThat(keep(importing(GIVEN.formatted(""), "clients"), now).fault()).isNull();
  }

  private static ClusterSettings importing(String tls, String certificate) {
    return Demo.settings(
        "tls: %s, bootstrap: {importFrom: {endpoints: ['https://a:1'], caSecretRef: {name: own}, certSecretRef: {name: %s}, keySecretRef: {name: %2$s}}}"
            .formatted(tls, certificate));
  }

  @ParameterizedTest(name = "hibernates: {0}")
  @ValueSource(booleans = {false, true})
  void authorityThatAdmittedNobody_isNeverTrustedBesideASeparateOne(boolean hibernates)
      throws Exception {
    Certificates own = issued(HOSTS);
    secret("own", own);
    secret("clients", issued(HOSTS));
    runWith(GIVEN.formatted(", clientAuth: None"), hibernates);

    while (step(settings(SEPARATE), now)) {
      assertThat(admits(read(FOR_CLIENTS), own)).isFalse();
    }

    assertThat(admits(read(FOR_CLIENTS), read("clients"))).isTrue();
  }

  @ParameterizedTest(name = "clientAuth: {0}")
  @ValueSource(strings = {"None", "Optional", "Required"})
  void hibernatedCluster_givesAnOverlap_onlyIfItAskedForCertificates(String before)
      throws Exception {
    Certificates old = issued(HOSTS);
    secret("own", old);
    runWith(GIVEN.formatted(", clientAuth: " + before), true);
    secret("own", issued(HOSTS));

    keep(GIVEN.formatted(""), 0);

    assertThat(admits(read(FOR_CLIENTS), old)).isEqualTo(!before.equals("None"));
  }

  @Test
  void missingAuthorityOfClients_keepsMembersFromAskingForCertificates() throws Exception {
    secret("own", issued(HOSTS));
    runWith(GIVEN.formatted(", clientAuth: None"), false);
    assertThat(keep(SEPARATE, 0).usable()).isFalse();

    secret("clients", issued(HOSTS));
    assertThat(keep(SEPARATE, 0).usable()).isTrue();
    client.secrets().inNamespace("default").withName("clients").delete();
    assertThat(keep(SEPARATE, 0).usable()).isTrue();
  }

  /// A Pod may ask for certificates although the spec's Pod is rejected: the record says so.
  @ParameterizedTest(name = "hibernates: {0}")
  @ValueSource(booleans = {false, true})
  void missingAuthorityOfClients_leavesABundleThatAdmitsNobody(boolean hibernates)
      throws Exception {
    secret("own", issued(HOSTS));
    runWith(GIVEN.formatted(", clientAuth: None"), hibernates);

    keep(SEPARATE, 0);

    assertThat(admits(read(FOR_CLIENTS), read("own"))).isFalse();
  }

  /// Without an admin port, the operator presents the members' certificate to them.
  @ParameterizedTest
  @ValueSource(strings = {"", "engine: Etcd, version: v3.6.18, "})
  void heldBackCertificate_admitsNoClientsOfItsAuthority_ifNoneWereAdmitted(String engine)
      throws Exception {
    String spec = engine + "tls: " + GIVEN.formatted(", newIssuer: HoldBack, clientAuth: %s");
    Certificates old = issued(HOSTS);
    secret("own", old);
    keep(Demo.settings(spec.formatted("None")), now);
    secret("own", issued(HOSTS));
    keep(Demo.settings(spec.formatted("None")), now);
    ClusterSettings asking = Demo.settings(spec.formatted("Required"));

    keep(asking, now);

    assertThat(admits(read(FOR_CLIENTS), old)).isFalse();
    assertThat(admits(read(FOR_CLIENTS), read("own"))).isTrue();
    assertThat(read(FOR_CLIENTS).pem("tls.crt"))
        .isEqualTo((asking.hasAdminPort() ? old : read("own")).pem("tls.crt"));
  }

  @Test
  void membersThatMayStillAskForCertificates_keepTheirClients_andGainNone() throws Exception {
    secret("own", issued(HOSTS));
    secret("clients", issued(HOSTS));
    keep(SEPARATE, 0);
    ClusterSettings none =
        Demo.settings("replicas: 1, tls: " + GIVEN.formatted(", clientAuth: None"));

    for (int i = 0; i < 2; i++) {
      keep(none, now);
      assertThat(admits(read(FOR_CLIENTS), read("clients"))).isTrue();
      assertThat(admits(read(FOR_CLIENTS), read("own"))).isFalse();
      pod().delete();
    }

    client.resource(Demo.pod(none)).create();
    assertThat(keep(none, now).usable()).isTrue();
    assertThat(client.secrets().inNamespace("default").withName(FOR_CLIENTS).get().getData())
        .containsEntry(PodTemplate.CLIENT_CA, "");
  }

  @Test
  void memberThatStillAsksForCertificates_holdsUpAnotherIssuer_ifTheOperatorNeedsItsClientPort()
      throws Exception {
    String spec = "engine: Etcd, version: v3.6.18, tls: " + GIVEN;
    pod().delete();
    client.resource(Demo.pod(Demo.settings(spec.formatted("")))).create();
    secret("own", issued(HOSTS));
    keep(Demo.settings(spec.formatted("")), now);
    silencePod();
    secret("own", issued(HOSTS));

    keep(Demo.settings(spec.formatted(", clientAuth: None")), now);

    assertThat(read(FOR_CLIENTS).pem("tls.crt")).isNotEqualTo(read("own").pem("tls.crt"));
  }

  private void runWith(String tls, boolean hibernates) {
    pod().delete();
    client.resource(Demo.pod(settings(tls))).create();
    keep(tls, 0);
    if (hibernates) {
      pod().delete();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"Serve", "HoldBack"})
  void overlapOfZero_endsTrustInReplacedAndRemovedAuthorities_forGood(String newIssuer)
      throws Exception {
    String tls = GIVEN.formatted(", caOverlap: %s, newIssuer: " + newIssuer);
    Certificates replaced = issued(HOSTS);
    Certificates removed = issued(HOSTS);
    Certificates own = issued(HOSTS);
    secret("own", replaced);
    keep(tls.formatted("168h"), 0);
    secret("own", own.with("ca.crt", own.pem("ca.crt") + removed.pem("ca.crt")));
    keep(tls.formatted("168h"), 0);
    secret("own", own);
    assertThat(overlap(tls.formatted("168h"), now)).isPresent();

    for (String time : List.of("0s", "168h")) {
      assertThat(overlap(tls.formatted(time), now)).isEmpty();
      assertThat(read(FOR_CLIENTS).chain(PodTemplate.CLIENT_CA)).isEqualTo(own.chain("ca.crt"));
    }
  }

  /// The issuers of members and of clients are replaced at any step of an earlier rotation.
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void clientsOfAReplacedAuthority_stayForTheOverlap_andNoLonger(boolean isSeparate)
      throws Exception {
    String tls = isSeparate ? SEPARATE : GIVEN.formatted("");
    String issuer = isSeparate ? "clients" : "own";
    secret("own", issued(HOSTS));
    secret("clients", issued(HOSTS));
    keep(tls, 0);
    var admitted = new LinkedHashSet<Certificates>();
    var random = new SplittableRandom(1);
    for (int i = 0; i < 40; i++) {
      if (admits(read(FOR_CLIENTS), read(issuer))) {
        admitted.add(read(issuer));
      }
      if (random.nextInt(3) == 0) {
        secret(random.nextBoolean() ? "own" : "clients", issued(HOSTS));
      }
      step(settings(tls), now.plus(Duration.ofHours(i)));
      for (Certificates each : admitted) {
        assertThat(admits(read(FOR_CLIENTS), each)).isTrue();
      }
      assertThat(admits(read(FOR_CLIENTS), read(FOR_CLIENTS))).isNotEqualTo(isSeparate);
    }
    assertThat(admitted).hasSizeGreaterThan(2);

    keep(tls, -2);
    keep(tls, -9);
    assertThat(read(FOR_CLIENTS))
        .isEqualTo(
            read("own").in(FOR_CLIENTS).with(PodTemplate.CLIENT_CA, read(issuer).pem("ca.crt")));
  }

  @Test
  void members_trustEachOther_wheneverTheSourceChanges_andEndWithIt() throws Exception {
    var sources = new ArrayList<Certificates>();
    for (int i = 0; i < 3; i++) {
      OperatorCa authority = OperatorCa.of(EMPTY, now);
      sources.add(authority.issue(EMPTY, "one", HOSTS));
      Certificates second = authority.issue(EMPTY, "two", HOSTS);
      sources.add(second.with("ca.crt", second.pem("ca.crt") + sources.getFirst().pem("ca.crt")));
    }
    secret("own", sources.getFirst());
    keep(OWN, 0);
    var random = new SplittableRandom(1);
    for (int i = 0; i < 60; i++) {
      Certificates before = read(BUNDLE);
      if (random.nextInt(3) == 0) {
        secret("own", sources.get(random.nextInt(sources.size())));
      }
      step(settings(OWN), now);
      assertTrust(before, read(BUNDLE));
    }
    keep(OWN, 0);
    assertThat(read(BUNDLE).pems()).isEqualTo(read("own").pems());
  }

  @Test
  void newAuthority_waitsForNoPodThatIsBeingDeleted() {
    keep("{}", 0);
    client.secrets().inNamespace("default").withName("demo-peer-ca").delete();
    silencePod();
    assertThat(TlsRotationRules.progress(keep("{}", 0))).get().asString().contains("demo-1");

    pod().edit(pod -> pod.edit().editMetadata().addToFinalizers("other/one").endMetadata().build());
    pod().delete();
    assertThat(TlsRotationRules.progress(keep("{}", 0))).isEmpty();
  }

  @Test
  void podThatIsWaitedFor_isChanged_soThatItsKubeletBringsTheFiles() throws Exception {
    keep("{}", 0);
    client.secrets().inNamespace("default").withName("demo-peer-ca").delete();
    silencePod();
    String key = Labels.AWAITED_BUNDLE + "peer";
    while (read(BUNDLE).chain("ca.crt").size() == 1) {
      assertThat(step(settings("{}"), now)).isTrue();
    }
    assertThat(pod().get().getMetadata().getAnnotations())
        .as("the kubelet must have seen the Secret first")
        .doesNotContainKey(key);
    keep("{}", 0);
    assertThat(pod().get().getMetadata().getAnnotations()).containsKey(key);
  }

  @Test
  void secret_getsItsLabelsBack() {
    keep("{}", 0);
    var bundle = client.secrets().inNamespace("default").withName(BUNDLE);
    Map<String, String> labels = bundle.get().getMetadata().getLabels();
    bundle.edit(
        secret -> secret.edit().editMetadata().removeFromLabels(Labels.CLUSTER).and().build());

    assertThat(keep("{}", 0).fault()).isNull();
    assertThat(bundle.get().getMetadata().getLabels()).isEqualTo(labels);
  }

  @Test
  void certificate_isRenewedAfterTwoThirds_evenIfAMemberIsSilent() {
    silencePod();
    Instant first = Objects.requireNonNull(keep("{}", 61).expiries().get(Plane.PEER));

    assertThat(keep("{}", 2).expiries().get(Plane.PEER)).isEqualTo(first);
    assertThat(keep("{}", 0).expiries().get(Plane.PEER)).isEqualTo(first.plus(Duration.ofDays(61)));
  }

  @Test
  void expiry_isToldByPlane() {
    assertThat(keep(BOTH, 0).expiries()).containsOnlyKeys(Plane.PEER, Plane.CLIENT);
  }

  @Test
  void expiry_isStillTold_whenItIsPast() throws Exception {
    Certificates expired =
        OperatorCa.of(EMPTY, now.minus(Duration.ofDays(100))).issue(EMPTY, "member", HOSTS);
    new Secrets(client, settings(OWN)).write(new Certificates(BUNDLE, expired.pems()), null);
    secret("own", expired);

    assertThat(keep(OWN, 0).expiries().get(Plane.PEER)).isBefore(now);
  }

  @Test
  void expiry_isThatOfTheAuthority_whenItEndsFirst() throws Exception {
    Certificates authority = OperatorCa.of(EMPTY, now.minus(Duration.ofDays(3_645))).own();
    secret("own", new OperatorCa(authority, now).issue(EMPTY, "member", HOSTS));

    assertThat(keep(OWN, 0).expiries().get(Plane.PEER))
        .isBetween(now.plus(Duration.ofDays(4)), now.plus(Duration.ofDays(6)));
  }

  @Test
  void clusterThatSleptForYears_isTrustedByItsOldClients() throws Exception {
    assertThat(keep("{}", 3_000).usable()).isFalse();
    X509Certificate old = read("demo-peer-ca").chain("ca.crt").getFirst();

    assertThat(keep("{}", 0).usable()).isTrue();
    assertThat(read(BUNDLE).chain("ca.crt")).doesNotContain(old);
    assertThat(CertificateCheck.isTrustAnchorOf(old, read(BUNDLE))).isTrue();
  }

  @Test
  void whatASecretLacks_isTold_andReachesNoMember() throws Exception {
    assertThat(keep(OWN, 0).fault())
        .isEqualTo("spec.tls.peer: Secret own does not exist or is empty");
    Certificates good = issued(HOSTS);
    Certificates other = issued(List.of("elsewhere"));
    secret("own", good);
    assertThat(keep(OWN, 0).fault()).isNull();

    Map.of(
            "Secret own has no ca.crt", good.with("ca.crt", ""),
            "cannot be verified", good.with("ca.crt", other.pem("ca.crt")),
            "does not match", good.with("tls.key", other.pem("tls.key")),
            "holds no private key", good.with("tls.key", "key"),
            "is not valid for demo-1.demo-peer.default.svc", other)
        .forEach((words, content) -> {
          secret("own", content);
          CertificateState found = keep(OWN, 0);
          assertThat(found.fault()).contains(words);
          assertThat(found.usable()).isTrue();
          assertThat(read(BUNDLE).pems()).isEqualTo(good.pems());
        });
  }

  @Test
  void certificateWithoutClientUse_isRejectedWhereItIsShownToServers(@TempDir Path directory)
      throws Exception {
    var files = new io.kvorum.testkit.Certificates(directory);
    files.issue("tls", "DNS:any");
    Files.writeString(
        directory.resolve("ext"),
        "subjectAltName=DNS:" + HOSTS.getFirst() + "\nextendedKeyUsage=serverAuth\n");
    files.openssl(
        "x509 -req -in tls.csr -CA ca.crt -CAkey ca.key -CAcreateserial -extfile ext -out tls.crt"
            .split(" ", -1));
    Certificates content = EMPTY;
    for (String key : Certificates.KEYS) {
      content = content.with(key, Files.readString(directory.resolve(key)));
    }
    secret("own", content);

    assertThat(keep(OWN, 0).fault()).contains("clientAuth");
    assertThat(keep(OWN.replace("peer", "client"), 0).fault()).contains("clientAuth");
    assertThat(keep(OWN.replace("peer: {", "client: {clientAuth: None, "), 0).fault()).isNull();
    secret("clients", issued(HOSTS));
    assertThat(keep(SEPARATE, 0).fault()).isNull();
  }

  @Test
  void secretOfSomebodyElse_isLeftAlone() throws Exception {
    Certificates theirs = issued(HOSTS);
    secret(BUNDLE, theirs);

    assertThat(keep("{}", 0).fault())
        .endsWith(BUNDLE + " already exists and does not belong to this cluster");
    assertThat(read(BUNDLE).pems()).isEqualTo(theirs.pems());
  }

  @Test
  void membersThatEncrypt_keepTheirPods_whenTheSpecSaysNone() {
    assertThat(keep("{peer: {source: None}}", 0).fault()).contains("cannot be turned off");
  }

  @Test
  void certManager_isAsked_andWaitedForAWhile() throws Exception {
    String tls = "{peer: {source: CertManager, issuerRef: {name: team}}}";
    String name = "demo-peer-cert-manager";
    keep(tls, 0);
    var observer = new CertificateObserver(client, () -> 1);
    assertThat(TlsRotationRules.progress(observer.observe(settings(tls), List.of(), now)))
        .get()
        .asString()
        .contains("has not issued");
    new Secrets(client, settings(tls)).write(new Certificates(name, issued(HOSTS).pems()), null);
    assertThat(keep(tls.replace("team", "company"), 0).usable()).isTrue();

    GenericKubernetesResource asked =
        client
            .genericKubernetesResources(CertManagerRequest.CERTIFICATES)
            .inNamespace("default")
            .withName(name)
            .get();
    assertThat(asked.<String>get("spec", "issuerRef", "name")).isEqualTo("company");
    assertThat(asked.<List<String>>get("spec", "dnsNames")).containsAll(HOSTS);
  }

  @Test
  void newNames_areCertified_once() throws Exception {
    keep(BOTH, 0);
    var policy = new PodPolicy("store", List.of(), true, false, "corp.example");
    var fields = new StringBuilder("source: Operator");
    for (String more :
        List.of(
            "",
            ", extraDNSNames: [db.example]",
            ", extraIPAddresses: [10.0.0.1, '2001:DB8::1', '::1']")) {
      Certificates before = read("demo-client-bundle");
      keep(
          ClusterSettings.of(
              Demo.cluster("tls: {client: {%s}}".formatted(fields.append(more))), policy),
          now);
      assertThat(read("demo-client-bundle")).isNotEqualTo(before);
    }
    X509Certificate leaf = read("demo-client-bundle").chain("tls.crt").getFirst();
    assertThat(
            List.of(
                "demo-client.default.svc.corp.example", "db.example", "10.0.0.1", "2001:db8::1"))
        .allMatch(host -> Trust.isFor(host, leaf));
  }
}
