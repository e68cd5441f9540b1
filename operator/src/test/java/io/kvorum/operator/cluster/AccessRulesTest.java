package io.kvorum.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.crds.Access;
import io.kvorum.crds.Finding;
import io.kvorum.crds.StoreClusterStatus;
import io.kvorum.crds.TlsSpec;
import io.kvorum.operator.Demo;
import io.kvorum.operator.cluster.status.SpecWarnings;
import io.kvorum.operator.model.CertificateState;
import io.kvorum.operator.model.ClusterRecord;
import io.kvorum.operator.model.ReadResult;
import io.kvorum.operator.model.Scheme;
import io.kvorum.operator.model.Situation;
import io.kvorum.operator.model.SourceRecord;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.objects.ClusterObjects;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.operator.objects.KeptAccess;
import io.kvorum.operator.objects.Labels;
import io.kvorum.operator.objects.PodPolicy;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// What a cluster keeps after edits that the [RealLoops] cannot carry out, for lack of TLS and
/// users in their members.
final class AccessRulesTest {
  private static final String OWN_TLS = "source: Secret, secretRef: {name: own}";
  private static final String OWN_CA = OWN_TLS + ", clientCASecretRef: {name: clients}";
  private static final String TENANTS = "auth: {tenants: [{namespace: a, prefix: /a/}]}";
  private static final String IMPORT = "bootstrap: {importFrom: {endpoints: ['http://a:1']}}";
  private static final String IMPORT_WITH_TLS =
      "bootstrap: {importFrom: {endpoints: ['https://a:1']}}";

  private ClusterRecord record = ClusterRecord.NONE;
  private CertificateState certificates = CertificateState.NONE;
  private Optional<Boolean> hasAuth = Optional.empty();

  private static String tls(String client) {
    return "tls: {client: {%s}}".formatted(client);
  }

  private ClusterSettings settings(String fields, PersistentVolumeClaim... claims) {
    var cluster = Demo.stating(fields);
    return ClusterSettings.of(
        cluster, PodPolicy.DEFAULT, KeptAccess.of(cluster, record, List.of(claims), List.of()));
  }

  private ClusterSettings form(String fields) {
    record = record.withAccess(settings(fields).access().firstRecord()).formed("c1");
    return settings(fields);
  }

  /// Edits the spec, and records what is due. No member restarts.
  private Access apply(String fields) {
    ClusterSettings settings = settings(fields);
    var observed = Demo.observed(record, List.of(), new ReadResult.Unknown<>(""), certificates);
    AccessRules.remember(settings.access(), new Situation(settings.desired(), observed), hasAuth)
        .ifPresent(step -> record = ((Step.UpdateClusterState) step).clusterRecord());
    return settings.access().effective();
  }

  private static Access stated(String fields) {
    return ClusterSettings.of(Demo.stating(fields), PodPolicy.DEFAULT).access().effective();
  }

  private String warnings(String fields) {
    return SpecWarnings.of(settings(fields)).stream()
        .map(Finding::message)
        .collect(Collectors.joining());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "replicas: 1 | OPERATOR",
        "auth: {enabled: false} | OPERATOR",
        "engine: Etcd, version: v3.6.5, image: {repository: etcd} | OPERATOR",
        "bootstrap: {restore: {claimName: old}} | OPERATOR",
        IMPORT_WITH_TLS + " | OPERATOR",
        IMPORT + " | NONE"
      })
  void newCluster_isClosed_unlessItImportsInPlaintext(String fields, TlsSpec.Source source) {
    assertThat(stated(fields).clientTLS().source()).isEqualTo(source);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        IMPORT + " | " + IMPORT_WITH_TLS,
        IMPORT + " | bootstrap: {restore: {claimName: old}}",
        IMPORT_WITH_TLS + " | " + IMPORT
      })
  void correctedSource_decidesAgain_untilTheClusterIsFormed(String first, String corrected) {
    record =
        record
            .withAccess(settings(first).access().firstRecord())
            .withSource(SourceRecord.of("a", SourceRecord.Verdict.RESTORED, "", Instant.EPOCH));

    assertThat(apply(corrected)).isEqualTo(stated(corrected));

    record = record.formed("c1");
    assertThat(apply(first)).isEqualTo(stated(corrected));
  }

  @Test
  void closedCluster_staysClosed_whileItRestoresAfterLosingItsRecordAndVolumes() {
    var cluster = Demo.stating("");
    cluster.setStatus(Serialization.unmarshal("{\"clusterID\": \"c1\"}", StoreClusterStatus.class));
    record =
        record
            .withAccess(settings("").access().firstRecord())
            .withSource(SourceRecord.of("a", SourceRecord.Verdict.RESTORED, "", Instant.EPOCH));

    assertThat(KeptAccess.of(cluster, record, List.of(), List.of())).isEqualTo(stated(""));
  }

  @Test
  void silence_keepsTheWholeTlsAndTheTenants_andTheWarningSaysWhatToCopy() {
    String fields = tls(OWN_CA + ", clientAuth: Optional") + ", " + TENANTS;
    form(fields);

    assertThat(apply("")).isEqualTo(stated(fields));
    assertThat(apply("")).isEqualTo(stated(fields));
    assertThat(warnings("")).contains("status.access.clientTLS", "status.access.auth");
    assertThat(warnings(fields)).isEmpty();
  }

  @Test
  void silence_keepsTheCaOfTheClients_whileMembersAskForCertificates() {
    form(tls(OWN_CA));

    assertThat(apply(tls(OWN_TLS))).isEqualTo(stated(tls(OWN_CA)));
    assertThat(warnings(tls(OWN_TLS))).contains("clientCASecretRef: {name: clients}");
    assertThat(apply(Demo.CLIENT_TLS)).isEqualTo(stated(Demo.CLIENT_TLS));
  }

  @Test
  void overlap_needsNoSource() {
    form("");

    assertThat(apply(tls("caOverlap: 0s")).clientTLS().caOverlap()).isEqualTo("0s");
    assertThat(warnings(tls("caOverlap: 0s"))).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"source: None", "source: Operator, clientAuth: None", OWN_TLS})
  void revertOfTlsThatNeverWorked_goesBackToWhatDid(String client) {
    form("");
    certificates = CertificateState.broken("the Secret is missing");
    apply(tls(client));

    assertThat(apply("")).isEqualTo(stated(""));
  }

  @Test
  void revertOfAnotherSourceThatWorked_keepsIt() {
    form("");
    apply(tls(OWN_TLS));

    assertThat(apply("")).isEqualTo(stated(tls(OWN_TLS)));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void revertOfAuth_keepsItOnlyIfTheStoreHasIt(boolean isEnabled) {
    form("");
    hasAuth = Optional.of(isEnabled);
    apply(TENANTS);

    assertThat(apply("")).isEqualTo(stated(isEnabled ? TENANTS : ""));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void revertOfDisabledAuth_leavesTheStoreAsItIs(boolean isEnabled) {
    form(TENANTS);
    hasAuth = Optional.of(isEnabled);
    apply("auth: {enabled: false}");

    assertThat(apply("")).isEqualTo(stated(isEnabled ? TENANTS : ""));
  }

  @Test
  void recoveryAndRestoreInPlace_keepTheRecord() {
    form(tls(OWN_CA));
    record = record.recovering(null).formed("c2");

    assertThat(apply("")).isEqualTo(stated(tls(OWN_CA)));
  }

  @ParameterizedTest
  @ValueSource(strings = {"source: None", "source: Operator, clientAuth: Optional", OWN_CA})
  void volume_tellsTheTlsOfItsCluster(String client) {
    var claim = ClusterObjects.volume(form(tls(client)), "demo-1", 1, Scheme.HTTPS);
    record = ClusterRecord.NONE;

    assertThat(settings("", claim).access().effective()).isEqualTo(stated(tls(client)));
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "{}", "[1]", "{\"source\": ", "{\"source\": \"Vault\"}", "open"})
  void volumeWithADamagedAnnotation_isClosed(String text) {
    var claim = ClusterObjects.volume(Demo.settings(""), "demo-1", 1, Scheme.HTTPS);
    claim.getMetadata().getAnnotations().put(Labels.CLIENT_TLS, text);

    assertThat(settings("", claim).access().effective()).isEqualTo(stated(""));
  }

  @Test
  void halfFormedClusterOfTheLastRelease_staysOpen_andLearnsOfItsPasswords() {
    record = ClusterRecord.NONE.withLastSerial(1);

    assertThat(apply("auth: {}")).isEqualTo(stated(tls("source: None") + ", auth: {}"));
    assertThat(warnings("auth: {}")).contains("passwords", "{source: Operator}", "{source: None}");
  }

  /// The operator of 0.1.0 fails on a recovery without a member, before it plans a step.
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "replicas: 1 | replicas: 1 | true",
        "replicas: 1 | tls: {client: {source: Operator}} | false",
        "tls: {client: {source: None}} | replicas: 1 | false",
        "auth: {}, tls: {client: {source: Operator}} | tls: {client: {source: Operator}} | true"
      })
  void storedRecord_stopsTheLastRelease_onlyIfThatWouldOpenTheCluster(
      String first, String now, boolean stops) {
    form(first);
    apply(now);
    var state = Demo.state(record);
    var recovery = state.getSpec().data().at("/origin/recovery");

    assertThat(recovery.isObject() && !recovery.has("member")).isEqualTo(stops);
    assertThat(Objects.requireNonNull(record.access()).completesSpec()).isEqualTo(stops);
    assertThat(Observer.clusterRecord(state, Demo.UID)).isEqualTo(record);
  }
}
