package io.kvorum.node.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.server.status.LocalStatus.Probe;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The read behind `/livez`.
final class StoreProbeTest {
  @Test
  void probe_fails_ifTheKeysCannotBeRead(@TempDir Path directory) throws Exception {
    try (var cluster = LocalCluster.started(directory, 1)) {
      LocalCluster.Node node = cluster.node(1);
      assertThat(node.status().probe(false).get()).isEqualTo(new Probe.Healthy());
      Calls.put(node, "key", "value");
      assertThat(node.status().probe(false).get()).isEqualTo(new Probe.Healthy());
      // The restart moves the key into a file, and out of the caches.
      node.stop();
      node.resume();
      node.awaitOpen();

      try (Stream<Path> files = Files.walk(directory)) {
        for (Path table : files.filter(file -> file.toString().endsWith(".sst")).toList()) {
          Files.write(table, new byte[(int) Files.size(table)], StandardOpenOption.WRITE);
        }
      }

      assertThat(node.status().probe(false).get()).isInstanceOf(Probe.Unhealthy.class);
    }
  }
}
