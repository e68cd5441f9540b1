package io.kvorum.suite.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.kvorum.suite.history.StoreClient;
import io.kvorum.testkit.Certificates;
import io.kvorum.testkit.Program;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Adds, rotates and breaks certificates on a running cluster.
@ExtendWith(SharedKubernetes.class)
@AnyKubernetes
@Tag("kubernetes")
final class CertificatesIT {

  private static final Duration BOUND = ClusterFixture.SETTLES;
  private static final String PEERS =
      "{\"tls\":{\"peer\":{\"source\":\"Secret\",\"secretRef\":{\"name\":\"%s\"}}}}";

  @SuppressWarnings("NullAway.Init") // Started before the first test.
  private static Kubernetes kubernetes;

  @SuppressWarnings("NullAway.Init") // Made before the first test.
  private static Certificates certificates;

  @BeforeAll
  static void start(Kubernetes shared, @TempDir Path directory) throws Exception {
    certificates = new Certificates(Files.createDirectory(directory.resolve("certificates")));
    certificates.authority("other");
    kubernetes = shared;
  }

  @AfterEach
  void deleteClusters() {
    kubernetes.kubectl("delete", "kvc", "plain", "secure", "own", "--ignore-not-found");
  }

  /// Applies a Secret with a certificate for all members of a cluster, signed by the authority.
  private static void secret(String name, String cluster, String authority) throws Exception {
    String file = name + "-" + authority;
    certificates.issue(file, authority, hosts(cluster), "30");
    secret(
        name,
        Map.of("tls.crt", file + ".crt", "tls.key", file + ".key", "ca.crt", authority + ".crt"));
  }

  private static void secret(String name, Map<String, String> files) {
    kubernetes.apply(
        """
        apiVersion: v1
        kind: Secret
        metadata: {name: %s}
        data: {%s}
        """
            .formatted(
                name,
                files.entrySet().stream()
                    .map(file -> "\"%s\": %s".formatted(file.getKey(), base64(file.getValue())))
                    .collect(Collectors.joining(", "))));
  }

  private static String hosts(String cluster) {
    return "DNS:*.%s-peer.%s.svc".formatted(cluster, kubernetes.namespace());
  }

  private static String base64(String file) {
    try {
      return Base64.getEncoder()
          .encodeToString(Files.readAllBytes(Path.of(certificates.file(file))));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static void apply(String name, String spec) {
    kubernetes.applyCluster(
        name, "storage: {size: 1Gi, retention: {whenDeleted: Delete}}, " + spec);
  }

  private static void form(String name, String spec) {
    apply(name, spec);
    kubernetes.awaitCondition(name, "Ready", "");
  }

  @Test
  void membersBeginToEncrypt_andKeepWhatWorks() throws Exception {
    form("plain", "tls: {peer: {source: None}}");
    try (var client = new StoreClient(kubernetes.endpoints("plain").getFirst())) {
      client.put("kept", "plain");
    }
    secret("first", "plain", "ca");
    kubernetes.patch("plain", PEERS.formatted("first"));
    kubernetes.awaitCondition("plain", "Ready", "");

    List<String> endpoints = kubernetes.endpoints("plain");
    kubernetes.patch("plain", PEERS.formatted("second"));
    kubernetes.awaitObstacle("plain", "Secret second does not exist");
    secret("second", "plain", "other");
    kubernetes.awaitCondition("plain", "Ready", "");
    assertThat(field("plain-peer-bundle", "ca.crt")).isEqualTo(base64("other.crt"));
    assertThat(kubernetes.endpoints("plain"))
        .as("the addresses of the same Pods")
        .isEqualTo(endpoints);
    try (var client = new StoreClient(kubernetes.endpoints("plain").getFirst())) {
      assertThat(client.get("kept", false).getKvsCount()).isOne();
    }
  }

  @Test
  void secretForClients_isCorrected_andGetsAnotherAuthority() throws Exception {
    String hosts = hosts("own");
    certificates.issue("own", hosts);
    secret("own", Map.of("tls.crt", "own.crt", "tls.key", "own.key"));
    apply("own", "replicas: 1, tls: {client: {source: Secret, secretRef: {name: own}}}");
    kubernetes.awaitObstacle("own", "Secret own has no ca.crt");
    secret("own", "own", "ca");
    kubernetes.awaitCondition("own", "Ready", "");

    certificates.openssl(
        ("req -x509 -key own.key -subj /CN=own -CA ca.crt -CAkey ca.key -out server.crt"
                + " -addext extendedKeyUsage=serverAuth -addext subjectAltName="
                + hosts)
            .split(" ", -1));
    secret("own", Map.of("tls.crt", "server.crt", "tls.key", "own.key", "ca.crt", "ca.crt"));
    kubernetes.awaitCondition("own", "Reconciling", "Secret own");
    kubernetes.awaitObstacle("own", "without clientAuth");
    kubernetes.awaitCondition("own", "Available", "");

    secret("own", "own", "other");
    kubernetes.awaitCondition("own", "Ready", "");
    kubernetes.awaitCondition("own", "CertificatesReady", "applications have until");
    assertThat(field("own-client-bundle", "tls.crt")).isEqualTo(field("own", "tls.crt"));

    // The operator sees the members' certificate although they reject its own.
    secret("clients", Map.of("ca.crt", "ca.crt"));
    kubernetes.patch(
        "own",
        "{\"tls\":{\"client\":{\"clientCASecretRef\":{\"name\":\"clients\"},\"caOverlap\":\"0s\"}}}");
    kubernetes.awaitCondition("own", "CertificatesReady", "the earliest certificate expires");
    assertThat(field("own-client-bundle", "ca.crt")).isEqualTo(base64("other.crt"));
    assertThat(field("own-client-bundle", "client-ca.crt")).isEqualTo(base64("ca.crt"));
    secret("own", "own", "ca");
    Kubernetes.await(
        "the members' former authority is gone",
        ClusterFixture.SETTLES,
        () -> field("own-client-bundle", "ca.crt").equals(base64("ca.crt")));
    kubernetes.awaitCondition("own", "Ready", "");
  }

  @Test
  void members_haveAuthoritiesOfClients_onlyWhileTheyAskForCertificates() {
    String clientAuth = "{\"tls\":{\"client\":{\"clientAuth\":\"%s\"}}}";
    form("own", "tls: {client: {source: Operator, clientAuth: None}}");
    assertThat(field("own-client-bundle", "client-ca.crt")).isEmpty();

    kubernetes.patch("own", clientAuth.formatted("Required"));
    kubernetes.awaitCondition("own", "Ready", "");
    assertThat(field("own-client-bundle", "client-ca.crt"))
        .isEqualTo(field("own-client-bundle", "ca.crt"));

    kubernetes.patch("own", clientAuth.formatted("None"));
    kubernetes.awaitCondition("own", "Ready", "");
    Kubernetes.await(
        "the members have no CA of clients",
        BOUND,
        () -> field("own-client-bundle", "client-ca.crt").isEmpty());
  }

  private static String field(String secret, String key) {
    return kubernetes.kubectl(
        "get", "secret", secret, "-o", "jsonpath={.data.%s}".formatted(key.replace(".", "\\.")));
  }

  /// Upstream etcd has to be restarted for another authority.
  @ParameterizedTest
  @ValueSource(
      strings = {
        "engine: Kvorum",
        "engine: Etcd, version: v3.6.18, image: {repository: quay.io/coreos/etcd, command: [etcd]}"
      })
  void operatorAsSource_encryptsClients_byAnAuthorityThatCanBeReplaced(
      String image, @TempDir Path directory) throws IOException {
    if (image.contains("etcd")) {
      kubernetes.needsUpstreamEtcd();
    }
    form("secure", image + ", replicas: 1, tls: {client: {source: Operator}}");
    assertThat(version(application(directory)))
        .contains('"' + kubernetes.storeCluster("secure").at("/status/version").asText() + '"');
    String authority = field("secure-client-app", "ca.crt");

    List<JsonNode> states =
        kubernetes.statesDuring(
            List.of("secure"),
            () -> {
              kubernetes.kubectl("delete", "secret", "secure-client-ca");
              kubernetes.awaitCondition("secure", "CertificatesReady", "applications have until");
              kubernetes.awaitCondition("secure", "Ready", "");
              assertThat(version(curl(directory)))
                  .as("with the files from before")
                  .contains("etcdserver");
              kubernetes.patch("secure", "{\"tls\":{\"client\":{\"caOverlap\":\"1s\"}}}");
              Kubernetes.await(
                  "the former authority is no longer trusted",
                  ClusterFixture.SETTLES,
                  () ->
                      !decoded(field("secure-client-bundle", "ca.crt"))
                          .contains(decoded(authority)));
              kubernetes.awaitCondition("secure", "Ready", "");
            });

    assertThat(states)
        .extracting(state -> Kubernetes.condition(state, "Reconciling").path("status").asText())
        .contains("True");
    assertThat(field("secure-client-bundle", "ca.crt"))
        .isNotEqualTo(authority)
        .isEqualTo(field("secure-client-app", "ca.crt"));
    assertThat(version(application(directory))).contains("etcdserver");
  }

  private static String decoded(String base64) {
    return new String(Base64.getDecoder().decode(base64), StandardCharsets.US_ASCII);
  }

  /// A curl with the certificate that the operator has made for applications.
  private static Program.Launch application(Path directory) throws IOException {
    for (String key : List.of("ca.crt", "tls.crt", "tls.key")) {
      Files.write(
          directory.resolve(key), Base64.getDecoder().decode(field("secure-client-app", key)));
    }
    return curl(directory);
  }

  /// A curl with the files that the directory has.
  private static Program.Launch curl(Path directory) {
    return Program.command(
            "curl",
            "-sS",
            "--noproxy",
            "*",
            "--cacert",
            "ca.crt",
            "--cert",
            "tls.crt",
            "--key",
            "tls.key")
        .in(directory);
  }

  private static String version(Program.Launch curl) {
    Program.Result result =
        curl.with(
                "--connect-to",
                "::" + kubernetes.endpoints("secure").getFirst(),
                "https://secure-client.%s.svc:2379/version".formatted(kubernetes.namespace()))
            .run(BOUND);
    return result.output() + result.errors();
  }
}
