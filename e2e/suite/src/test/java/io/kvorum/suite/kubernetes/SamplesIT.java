package io.kvorum.suite.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.ProjectRoot;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/// The API server accepts every sample manifest and recognizes all its fields.
@ExtendWith(SharedKubernetes.class)
@Tag("kubernetes")
final class SamplesIT {

  @Test
  void everySample_isAccepted(Kubernetes kubernetes) throws IOException {
    Path samples = ProjectRoot.find().resolve("manifests/samples");

    String accepted =
        kubernetes.kubectl(
            "apply",
            "--namespace=default",
            "--dry-run=server",
            "--validate=true",
            "-o",
            "name",
            "-f",
            samples.toString());

    try (Stream<Path> files = Files.list(samples)) {
      assertThat(accepted.lines()).hasSameSizeAs(files.toList());
    }
  }
}
