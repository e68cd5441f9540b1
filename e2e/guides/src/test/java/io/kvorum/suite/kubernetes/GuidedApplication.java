package io.kvorum.suite.kubernetes;

import com.fasterxml.jackson.databind.JsonNode;
import io.kvorum.suite.docs.Command;
import io.kvorum.suite.docs.Page;
import io.kvorum.testkit.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;

/// Watches over the Deployment of docs/run/connect.md while a reader follows other guides.
///
/// It connects with what the Deployment's process got when it started, as an application does that
/// never reads its Secret again. So a guide that changes credentials must also restart it.
final class GuidedApplication {
  static final String KEY = "/checkout/probe";

  private static final String CORE = "/api/v1/namespaces/shop/";
  private static final String KVORUM = "/apis/kvorum.io/v1beta1/namespaces/shop/";

  /// A container that has ended a few times waits longer before each restart.
  private static final Duration BOUND = Duration.ofMinutes(6);

  private final Kubernetes kubernetes;

  /// The content of the Secret, as each of the Deployment's containers has found it.
  private final Map<String, Map<String, String>> secrets = new HashMap<>();

  private int writes;

  GuidedApplication(Kubernetes kubernetes) {
    this.kubernetes = kubernetes;
  }

  /// The application must work after each command, unless the page has warned that it will not.
  void after(Page.Block block, Command command) {
    if (!block.warnings().contains("application")) {
      Await.until(
          "the application works after " + command.position(),
          BOUND,
          Duration.ofSeconds(1),
          () -> !write().isEmpty());
    }
  }

  /// Whatever a guide has warned of, it must leave the application's own watch working, and nothing
  /// for the owner to do.
  void awaitAllIsWell(String guide) {
    Await.until(
        "the application's watch gets a write after " + guide,
        BOUND,
        Duration.ofSeconds(1),
        () -> {
          String value = write();
          String pod = pod().at("/metadata/name").asText();
          return kubernetes
              .tryKubectl("", "logs", pod, "--namespace=shop")
              .output()
              .contains(value);
        });
    Await.until(
        "the cluster and its schedule ask for nothing after " + guide,
        BOUND,
        () ->
            asksForNothing("storeclusters/orders")
                && asksForNothing("storebackupschedules/orders"));
  }

  private boolean asksForNothing(String path) {
    JsonNode object = kubernetes.get(KVORUM + path);
    JsonNode status = object.path("status");
    if (!Kubernetes.condition(object, "Ready").path("status").asText().equals("True")
        || !status.path("warnings").isEmpty()
        || status.toString().contains("supersede")) {
      throw new IllegalStateException(status.toPrettyString());
    }
    return true;
  }

  /// Writes over TLS, checks that authentication is on, and returns the value.
  private String write() throws IOException {
    Map<String, String> secret = secret(Kubernetes.Container.of(pod()).id());
    var anonymous = new HashMap<>(secret);
    anonymous.remove("password");
    String address =
        kubernetes.get(CORE + "services/orders-client").at("/spec/clusterIP").asText() + ":2379";
    String value = "write " + ++writes + ".";
    try (var client = new UserClient(secret, address);
        var stranger = new UserClient(anonymous, address)) {
      require("OK", client.put(KEY, value));
      require("etcdserver: permission denied", client.put("/elsewhere", value));
      require("etcdserver: user name is empty", stranger.put(KEY, value));
    }
    return value;
  }

  private static void require(String wanted, String answer) {
    if (!answer.equals(wanted)) {
      throw new IllegalStateException("the answer is \"%s\", not \"%s\"".formatted(answer, wanted));
    }
  }

  private JsonNode pod() {
    return kubernetes
        .get(CORE + "pods?labelSelector=app%3Dcheckout")
        .path("items")
        .valueStream()
        .filter(Kubernetes::serves)
        .findFirst()
        .orElseThrow(() -> new IllegalStateException("the application has no running Pod"));
  }

  /// A local container's ID is that of its process.
  private Map<String, String> secret(String container) throws IOException {
    if (!secrets.containsKey(container)) {
      var variables = new HashMap<String, String>();
      for (String variable :
          Files.readString(Path.of("/proc", container, "environ")).split("\0", -1)) {
        int equals = variable.indexOf('=');
        variables.put(variable.substring(0, Math.max(equals, 0)), variable.substring(equals + 1));
      }
      var secret = new HashMap<String, String>();
      secret.put("username", Objects.requireNonNull(variables.get("ETCDCTL_USER")));
      secret.put("password", Objects.requireNonNull(variables.get("ETCDCTL_PASSWORD")));
      Path mount = Path.of(Objects.requireNonNull(variables.get("STORE_DIR")));
      for (String key : new String[] {"endpoints", "ca.crt", "tls.crt", "tls.key"}) {
        secret.put(key, Files.readString(mount.resolve(key)));
      }
      secrets.put(container, secret);
    }
    return Objects.requireNonNull(secrets.get(container));
  }
}
