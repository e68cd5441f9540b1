package io.kvorum.suite.kubernetes;

import io.kvorum.testkit.gcs.GcsServer;
import java.io.IOException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;

/// Backups and a restore on fake-gcs-server, with the keys of service accounts.
@ExtendWith(SharedKubernetes.class)
@Tag("kubernetes")
final class GcsBackupIT extends CloudBackupScenario {

  private final GcsServer gcs;

  GcsBackupIT(Kubernetes kubernetes) throws IOException {
    super(kubernetes);
    this.gcs = new GcsServer();
  }

  @Override
  Cloud cloud() {
    return new Cloud(
        "{gcs: {bucket: %s, prefix: prod, endpoint: '%s', credentialsSecretRef: {name: cloud}}}"
            .formatted(GcsServer.BUCKET, gcs.endpoint()),
        new Credential("key.json", gcs.key("deleted")),
        "check that the service account and its key still exist",
        new Credential("key.json", gcs.key(GcsServer.WRITER)),
        new Credential("key.json", gcs.key(GcsServer.READER)));
  }

  @Override
  String listing() throws IOException {
    return gcs.listing();
  }

  @Override
  void stopEmulator() throws IOException {
    gcs.close();
  }
}
