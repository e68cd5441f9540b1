package io.kvorum.suite.members;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.HttpRelay;
import io.kvorum.testkit.Program;
import io.kvorum.testkit.SharedJvm;
import io.kvorum.testkit.gcs.GcsServer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// `ctl` on Google Cloud Storage with Application Default Credentials. Google's library takes them
/// from the environment of the process, so only a test with processes can give them.
@Timeout(1_200)
@Tag("tools")
@SharedJvm
final class GcsCommandsIT {

  private static final Duration BOUND = Duration.ofMinutes(10);
  private static final String URI = "gs://backups/prod";

  @TempDir private Path directory;

  @Test
  void workloadIdentity_saves_andAFileOfCredentialsRestores() throws Exception {
    try (var gcs = new GcsServer();
        var from =
            new MemberCluster(Product.KVORUM, Files.createDirectory(directory.resolve("from")), 1)
                .start()) {
      from.succeed("put", "key", "1");
      String[] backup = {"backup", URI, "--endpoints=" + from.endpoints()};
      assertThat(ctl(gcs, backup).environment("NO_GCE_CHECK", "true").run(BOUND).errors())
          .contains("found no credentials for Google Cloud Storage");

      gcs.filter(
          (head, google) -> head.contains("/token") ? GcsServer.json(403, "") : google.call());
      assertThat(ctl(gcs, backup).run(BOUND).errors())
          .contains("got no access token: Google answered 403", "workload identity may use");

      gcs.filter(HttpRelay.Filter.NONE);
      Program.Result saved = ctl(gcs, backup).run(BOUND);
      assertThat(saved.exitCode()).as(saved.errors()).isZero();

      Path key = Files.writeString(directory.resolve("key.json"), gcs.key(GcsServer.READER));
      Program.Result restored =
          ctl(gcs, "restore", URI, "--data-dir=" + directory.resolve("to"))
              .environment("NO_GCE_CHECK", "true")
              .environment("GOOGLE_APPLICATION_CREDENTIALS", key.toString())
              .run(BOUND);
      assertThat(restored.exitCode()).as(restored.errors()).isZero();
      assertThat(directory.resolve("to")).isNotEmptyDirectory();
    }
  }

  /// The empty directory keeps the library from a developer's own login.
  private Program.Launch ctl(GcsServer gcs, String... words) {
    return Product.ctl()
        .with(words)
        .environment("GCS_ENDPOINT", gcs.endpoint())
        .environment("GCE_METADATA_HOST", gcs.metadataHost())
        .environment("CLOUDSDK_CONFIG", directory.resolve("gcloud").toString());
  }
}
