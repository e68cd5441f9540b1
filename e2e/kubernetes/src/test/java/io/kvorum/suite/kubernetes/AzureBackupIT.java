package io.kvorum.suite.kubernetes;

import io.kvorum.testkit.azure.AzureServer;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/// Backups and a restore on Azurite, with an account key and a SAS token.
@ExtendWith(SharedKubernetes.class)
@Tag("kubernetes")
final class AzureBackupIT extends CloudBackupScenario {

  private final AzureServer azure;

  AzureBackupIT(Kubernetes kubernetes, @TempDir Path directory) throws IOException {
    super(kubernetes);
    this.azure = new AzureServer(directory);
  }

  @Override
  Cloud cloud() {
    return new Cloud(
        "{azure: {account: %s, container: %s, prefix: prod, endpoint: '%s', credentialsSecretRef: {name: cloud}}}"
            .formatted(AzureServer.ACCOUNT, AzureServer.CONTAINER, azure.endpoint()),
        new Credential("AZURE_STORAGE_KEY", "d3Jvbmc="),
        "check the account key",
        new Credential("AZURE_STORAGE_KEY", AzureServer.KEY),
        new Credential("AZURE_STORAGE_SAS_TOKEN", AzureServer.sasToken("rl")));
  }

  @Override
  String listing() throws IOException {
    return azure.listing();
  }

  @Override
  void stopEmulator() throws IOException {
    azure.close();
  }
}
