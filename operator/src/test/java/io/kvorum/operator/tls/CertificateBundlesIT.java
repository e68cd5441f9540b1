package io.kvorum.operator.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodStatusBuilder;
import io.fabric8.kubernetes.api.model.SecretBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.server.mock.EnableKubernetesMockClient;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.crds.StoreCluster;
import io.kvorum.node.net.tls.Trust;
import io.kvorum.operator.plan.PodState;
import io.kvorum.operator.plan.Scheme;
import io.kvorum.operator.plan.Step;
import io.kvorum.operator.pods.ClusterSettings;
import io.kvorum.operator.pods.Labels;
import io.kvorum.operator.pods.Plane;
import io.kvorum.operator.pods.PodTemplate;
import io.kvorum.operator.store.MemberEndpoint.Certificates;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The certificates that members get from each source, over their lifetime.
@EnableKubernetesMockClient(https = false, crud = true)
@Tag("kubernetes")
final class CertificateBundlesIT {

  private static final Certificates EMPTY = new Certificates("any", Map.of());
  private static final String OWN = "{peer: {source: Secret, secretRef: {name: own}}}";
  private static final String BUNDLE = "demo-peer-bundle";
  private static final List<String> HOSTS = List.of("*.demo-peer.default.svc");

  @SuppressWarnings("NullAway.Init") // The extension fills it in.
  private KubernetesClient client;

  private final Instant now = Instant.now();

  private static ClusterSettings settings(String tls) {
    return ClusterSettings.of(
        Serialization.unmarshal(
            "metadata: {name: demo, namespace: default, uid: u1}\nspec: {tls: %s}".formatted(tls),
            StoreCluster.class));
  }

  private static Pod pod() {
    return PodTemplate.pod(
        settings(OWN),
        new Step.CreatePod(
            "demo-1", Step.StartsAs.EXISTING, List.of(), Scheme.HTTPS, PodState.Role.VOTER, ""));
  }

  private TlsState keep(String tls, int daysAgo) {
    return new CertificateBundles(client)
        .keep(settings(tls), List.of(pod()), now.minus(Duration.ofDays(daysAgo)));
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
    assertThat(keep("{}", 0).usable()).isTrue();

    X509Certificate[] app =
        read("demo-client-app").chain("tls.crt").toArray(X509Certificate[]::new);
    Trust.in(read("demo-client-bundle").chain("ca.crt"), _ -> {}).checkClientTrusted(app, "EC");
    assertThatThrownBy(
            () -> Trust.in(read(BUNDLE).chain("ca.crt"), _ -> {}).checkClientTrusted(app, "EC"))
        .isInstanceOf(CertificateException.class);
  }

  @Test
  void applicationsAndMembers_trustEachOtherAtEveryStep() throws Exception {
    keep("{}", 0);
    Certificates first = read("demo-client-app");
    client.secrets().inNamespace("default").withName("demo-client-ca").delete();

    for (int step = 0; step < 3; step++) {
      Certificates members = read("demo-client-bundle");
      keep("{}", 0);
      Certificates app = read("demo-client-app");
      Trust.in(members.chain("ca.crt"), _ -> {})
          .checkClientTrusted(app.chain("tls.crt").toArray(X509Certificate[]::new), "EC");
      assertThat(app.chain("ca.crt"))
          .anyMatch(each -> CertificateCheck.isTrustAnchorOf(each, members));
    }
    assertThat(read("demo-client-app").chain("ca.crt"))
        .doesNotContainAnyElementsOf(first.chain("ca.crt"));
  }

  @Test
  void newAuthority_waitsForNoPodThatIsBeingDeleted() {
    keep("null", 0);
    client.secrets().inNamespace("default").withName("demo-peer-ca").delete();
    Pod lost = pod();
    lost.setStatus(new PodStatusBuilder().withPodIP("127.255.255.254").build());
    Supplier<String> waiting =
        () -> new CertificateBundles(client).keep(settings("null"), List.of(lost), now).waiting();
    var _ = waiting.get();
    assertThat(waiting.get()).contains("demo-1");

    lost.getMetadata().setDeletionTimestamp(now.toString());

    assertThat(waiting.get()).doesNotContain("demo-1");
  }

  @Test
  void podThatIsWaitedFor_isChanged_soThatItsKubeletBringsTheFiles() {
    keep("null", 0);
    client.secrets().inNamespace("default").withName("demo-peer-ca").delete();
    Pod slow = client.resource(pod()).create();
    slow.setStatus(new PodStatusBuilder().withPodIP("127.255.255.254").build());
    String key = Labels.AWAITED_BUNDLE + "peer";

    new CertificateBundles(client).keep(settings("null"), List.of(slow), now);
    assertThat(client.resource(slow).get().getMetadata().getAnnotations())
        .as("the kubelet must have seen the Secret first")
        .doesNotContainKey(key);
    new CertificateBundles(client).keep(settings("null"), List.of(slow), now);

    assertThat(client.resource(slow).get().getMetadata().getAnnotations()).containsKey(key);
  }

  @Test
  void secret_getsItsLabelsBack() {
    keep("null", 0);
    var bundle = client.secrets().inNamespace("default").withName(BUNDLE);
    Map<String, String> labels = bundle.get().getMetadata().getLabels();
    bundle.edit(
        secret -> secret.edit().editMetadata().removeFromLabels(Labels.CLUSTER).and().build());

    assertThat(keep("null", 0).fault()).isEmpty();
    assertThat(bundle.get().getMetadata().getLabels()).isEqualTo(labels);
  }

  @Test
  void certificate_isRenewedAfterTwoThirds() {
    Instant first = keep("null", 61).expires();

    assertThat(keep("null", 2).expires()).isEqualTo(first);
    assertThat(keep("null", 0).expires()).isEqualTo(first.plus(Duration.ofDays(61)));
  }

  @Test
  void expiry_isToldByPlane() {
    assertThat(keep("{}", 0).expiries()).containsOnlyKeys(Plane.PEER, Plane.CLIENT);
  }

  @Test
  void expiry_isStillTold_whenItIsPast() throws Exception {
    Certificates expired =
        OperatorCa.of(EMPTY, now.minus(Duration.ofDays(100))).issue(EMPTY, "member", HOSTS);
    new Secrets(client, settings(OWN)).write(new Certificates(BUNDLE, expired.pems()));
    secret("own", expired);

    assertThat(keep(OWN, 0).expires()).isBefore(now);
  }

  @Test
  void expiry_isThatOfTheAuthority_whenItEndsFirst() throws Exception {
    Certificates authority = OperatorCa.of(EMPTY, now.minus(Duration.ofDays(3_645))).own();
    secret("own", new OperatorCa(authority, now).issue(EMPTY, "member", HOSTS));

    assertThat(keep(OWN, 0).expires())
        .isBetween(now.plus(Duration.ofDays(4)), now.plus(Duration.ofDays(6)));
  }

  @Test
  void clusterThatSleptForYears_isTrustedByItsOldClients() throws Exception {
    assertThat(keep("null", 3_000).usable()).isFalse();
    X509Certificate old = read("demo-peer-ca").chain("ca.crt").getFirst();

    assertThat(keep("null", 0).usable()).isTrue();
    assertThat(read(BUNDLE).chain("ca.crt")).doesNotContain(old);
    assertThat(CertificateCheck.isTrustAnchorOf(old, read(BUNDLE))).isTrue();
  }

  @Test
  void whatASecretLacks_isTold_andReachesNoMember() throws Exception {
    assertThat(keep(OWN, 0).refusal())
        .isEqualTo("spec.tls.peer: Secret own does not exist or is empty");
    Certificates good = issued(HOSTS);
    Certificates other = issued(List.of("elsewhere"));
    secret("own", good);
    assertThat(keep(OWN, 0).fault()).isEmpty();

    Map.of(
            "Secret own has no ca.crt", good.with("ca.crt", ""),
            "cannot be verified", good.with("ca.crt", other.pem("ca.crt")),
            "does not match", good.with("tls.key", other.pem("tls.key")),
            "holds no private key", good.with("tls.key", "key"),
            "is not valid for demo-1.demo-peer.default.svc", other)
        .forEach((words, content) -> {
          secret("own", content);
          TlsState found = keep(OWN, 0);
          assertThat(found.fault()).contains(words);
          assertThat(found.usable()).isTrue();
          assertThat(read(BUNDLE).pems()).isEqualTo(good.pems());
        });
  }

  @Test
  void certificateWithoutClientUse_isRefusedWhereItIsShownToServers(@TempDir Path folder)
      throws Exception {
    var files = new io.kvorum.testkit.Certificates(folder);
    files.issue("tls", "DNS:any");
    Files.writeString(
        folder.resolve("ext"),
        "subjectAltName=DNS:" + HOSTS.getFirst() + "\nextendedKeyUsage=serverAuth\n");
    files.openssl(
        "x509 -req -in tls.csr -CA ca.crt -CAkey ca.key -CAcreateserial -extfile ext -out tls.crt"
            .split(" ", -1));
    Certificates content = EMPTY;
    for (String key : Certificates.KEYS) {
      content = content.with(key, Files.readString(folder.resolve(key)));
    }
    secret("own", content);

    assertThat(keep(OWN, 0).fault()).contains("clientAuth");
    assertThat(keep(OWN.replace("peer", "client"), 0).fault()).contains("clientAuth");
    assertThat(keep(OWN.replace("peer: {", "client: {clientAuth: None, "), 0).fault()).isEmpty();
  }

  @Test
  void secretOfSomebodyElse_isLeftAlone() throws Exception {
    Certificates theirs = issued(HOSTS);
    secret(BUNDLE, theirs);

    assertThat(keep("null", 0).refusal())
        .endsWith(BUNDLE + " already exists and does not belong to this cluster");
    assertThat(read(BUNDLE).pems()).isEqualTo(theirs.pems());
  }

  @Test
  void membersThatEncrypt_keepTheirPods_whenTheSpecSaysNone() {
    assertThat(keep("{peer: {source: None}}", 0).refusal()).contains("cannot be turned off");
  }

  @Test
  void certManager_isAsked_andWaitedForAWhile() throws Exception {
    String tls = "{peer: {source: CertManager, issuerRef: {name: team}}}";
    String name = "demo-peer-cert-manager";
    var bundles = new CertificateBundles(client);

    assertThat(bundles.keep(settings(tls), List.of(), now).waiting()).contains(name);
    assertThat(bundles.keep(settings(tls), List.of(), now.plusSeconds(60)).fault()).contains(name);
    new Secrets(client, settings(tls)).write(new Certificates(name, issued(HOSTS).pems()));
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
}
