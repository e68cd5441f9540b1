package io.kvorum.suite.kubernetes;

import io.kvorum.suite.charts.KubernetesTools;
import io.kvorum.testkit.Await;
import io.kvorum.testkit.Loopback;
import io.kvorum.testkit.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;

/// A real kube-apiserver, ready to serve.
final class ApiServerProcess implements AutoCloseable {
  private static final int API_PORT = 6443;
  private static final Duration BOUND = ClusterFixture.SETTLES;
  private static final String[] TLS_FLAGS = {
    "--etcd-cafile=ca.crt", "--etcd-certfile=tls.crt", "--etcd-keyfile=tls.key"
  };

  private final Path directory;
  private final String host = Loopback.next(API_PORT);
  private final Program.Launch launch;
  Program program;

  /// @param own its directory, whose name is also the prefix of its keys
  /// @param secret empty for a store without TLS
  ApiServerProcess(Path own, Map<String, String> secret, String store) throws IOException {
    directory = Files.createDirectory(own);
    for (var file : secret.entrySet()) {
      Files.writeString(own.resolve(file.getKey()), file.getValue());
    }
    Files.writeString(own.resolve("tokens"), "secret,admin,1,system:masters");
    Kubernetes.mustSucceed(Program.command("openssl", "genrsa", "-out", "accounts.key").in(own));
    launch =
        Program.command(
                KubernetesTools.directory().resolve("kube-apiserver").toString(),
                "--etcd-servers=" + (secret.isEmpty() ? "http://" : "https://") + store,
                "--etcd-prefix=/" + own.getFileName(),
                "--etcd-compaction-interval=0",
                "--bind-address=" + host,
                "--advertise-address=" + host,
                "--endpoint-reconciler-type=none",
                "--cert-dir=.",
                "--token-auth-file=tokens",
                "--service-cluster-ip-range=10.0.0.0/24",
                "--service-account-issuer=test",
                "--service-account-key-file=accounts.key",
                "--service-account-signing-key-file=accounts.key")
            .with(secret.isEmpty() ? new String[0] : TLS_FLAGS)
            .in(own);
    program = launch.start();
    awaitReady();
  }

  void restart() {
    close();
    program = launch.start();
    awaitReady();
  }

  private void awaitReady() {
    try {
      program.awaitWhileAlive(
          "it listens", BOUND, () -> program.errors().contains("Serving securely"));
      Await.until(
          "it is ready",
          BOUND,
          Duration.ofSeconds(1),
          () -> kubectl("get", "--raw=/readyz").run(BOUND).exitCode() == 0);
    } catch (AssertionError e) {
      program.close();
      throw new AssertionError(program.errors(), e);
    }
  }

  /// Creates an object, with a fraction of the CPU time that kubectl takes.
  Program.Launch post(String path, Path json) {
    return Program.command(
        "curl",
        "-fksS",
        "--noproxy",
        "*",
        "-o/dev/null",
        "-HAuthorization: Bearer secret",
        "-HAccept: application/vnd.kubernetes.protobuf",
        "-HContent-Type: application/json",
        "--data-binary",
        "@" + json,
        "https://" + host + ":" + API_PORT + path);
  }

  Program.Launch kubectl(String... arguments) {
    return KubernetesTools.kubectl(
            "--kubeconfig=/dev/null",
            "--cache-dir=" + directory.resolve("cache"),
            "--insecure-skip-tls-verify",
            "--token=secret",
            "--server=https://" + host + ":" + API_PORT)
        .with(arguments);
  }

  @Override
  public void close() {
    program.kill();
    program.close();
  }
}
