package io.kvorum.suite.kubernetes;

import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/// Runs the commands of the main guides from the pages themselves, and compares their output.
@ExtendWith(SharedKubernetes.class)
@Tag("kubernetes")
@Tag("nightly")
final class GuidesIT {
  private static final AtomicInteger namespaces = new AtomicInteger();

  /// Static, because a Kubernetes in it must stop before it is deleted.
  @TempDir private static Path directory;

  @AutoClose private @Nullable GuideReader reader;

  @Test
  void install() throws IOException {
    readerWithoutOperator()
        .given("for n in 1 2 3; do kubectl label node node-$n topology.kubernetes.io/zone=$n; done")
        .follow("install.md", "production.md", "uninstall.md");
  }

  @Test
  void backups(LocalKubernetes shared) throws IOException {
    reader(shared)
        .givenCluster()
        .givenBucket("backups")
        .follow("backups.md", "restore.md", "restore-cluster.md");
  }

  @Test
  void azure(LocalKubernetes shared) throws IOException {
    reader(shared).givenCluster().givenAzure().follow("azure.md");
  }

  @Test
  void users(LocalKubernetes shared) throws IOException {
    reader(shared).follow("users.md");
  }

  @Test
  void tls(LocalKubernetes shared) throws IOException {
    reader(shared).follow("tls.md");
  }

  @Test
  void membership(LocalKubernetes shared) throws IOException {
    reader(shared).givenCluster().follow("membership.md");
  }

  @Test
  void migration(LocalKubernetes shared) throws IOException {
    reader(shared).givenEtcd().follow("migration.md", "cut-over.md");
  }

  @Test
  void audit(LocalKubernetes shared) throws IOException {
    reader(shared).follow("audit.md");
  }

  /// A reader in a new namespace, with the operator installed.
  private GuideReader reader(LocalKubernetes shared) throws IOException {
    reader =
        new GuideReader(shared.withNamespace("reader-" + namespaces.incrementAndGet()), directory);
    return reader;
  }

  /// A reader with an empty Kubernetes of its own.
  private GuideReader readerWithoutOperator() throws IOException {
    reader =
        new GuideReader(
            LocalKubernetes.start(directory.resolve("state"), "--no-operator"), directory);
    return reader;
  }
}
