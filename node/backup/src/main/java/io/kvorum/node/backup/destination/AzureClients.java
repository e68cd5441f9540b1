package io.kvorum.node.backup.destination;

import static com.azure.storage.common.policy.RetryPolicyType.EXPONENTIAL;

import com.azure.core.http.HttpClient;
import com.azure.core.http.HttpResponse;
import com.azure.core.http.jdk.httpclient.JdkHttpClientBuilder;
import com.azure.identity.AzureAuthorityHosts;
import com.azure.identity.WorkloadIdentityCredentialBuilder;
import com.azure.storage.blob.BlobContainerClient;
import com.azure.storage.blob.BlobServiceClientBuilder;
import com.azure.storage.blob.BlobServiceVersion;
import com.azure.storage.common.StorageSharedKeyCredential;
import com.azure.storage.common.policy.RequestRetryOptions;
import io.kvorum.node.backup.destination.DestinationException.Kind;
import java.time.Duration;
import java.util.Map;

/// Configures Azure's library from the variables that the Azure CLI and AKS use. No error quotes a
/// variable, because any may hold a secret.
final class AzureClients {

  static final String KEY = "AZURE_STORAGE_KEY";
  static final String SAS_TOKEN = "AZURE_STORAGE_SAS_TOKEN";
  private static final String ENDPOINT = "AZURE_STORAGE_SERVICE_ENDPOINT";
  private static final String TOKEN_FILE = "AZURE_FEDERATED_TOKEN_FILE";

  /// The pauses double up to the longest, so a service that is down is given up after a minute.
  static final Duration LONGEST_PAUSE = Duration.ofSeconds(8);

  private static final int MAX_ATTEMPTS = 12;

  private AzureClients() {}

  static BlobContainerClient create(
      AzureAddress address, Map<String, String> variables, Duration longestPause) {
    String endpoint = variables.getOrDefault(ENDPOINT, "").strip();
    require(
        endpoint.matches("(https?://[\\]\\[\\w.:-]+(/[\\w./-]*)?)?"),
        ENDPOINT + " must be a URL without a query, such as https://ACCOUNT.blob.core.windows.net");
    HttpClient http = buffering(new JdkHttpClientBuilder().build());
    String url =
        endpoint.isEmpty() ? "https://" + address.account() + ".blob.core.windows.net" : endpoint;
    Duration firstPause = longestPause.dividedBy(32);
    var retries =
        new RequestRetryOptions(EXPONENTIAL, MAX_ATTEMPTS, null, firstPause, longestPause, null);
    var builder = new BlobServiceClientBuilder().endpoint(url).httpClient(http);
    // The library's default version may be newer than a region or an emulator.
    builder.serviceVersion(BlobServiceVersion.V2025_01_05).retryOptions(retries);
    String key = variables.getOrDefault(KEY, "").strip();
    String token = variables.getOrDefault(SAS_TOKEN, "").strip();
    if (!key.isEmpty()) {
      require(
          key.length() % 4 == 0 && key.matches("[A-Za-z0-9+/]+={0,2}"),
          KEY + " is not Base64; copy one of the account's access keys");
      builder.credential(new StorageSharedKeyCredential(address.account(), key));
    } else if (!token.isEmpty()) {
      require(
          token.contains("sig=") && token.matches("\\??([\\w=&:.,+/~-]|%\\p{XDigit}{2})++"),
          SAS_TOKEN + " is no SAS token; give only what follows the ? of a SAS URL");
      builder.sasToken(token);
    } else {
      builder.credential(identity(variables).httpClient(http).build());
    }
    return builder.buildClient().getBlobContainerClient(address.container());
  }

  /// Reads each answer to its end, which is at most one range of a blob. The library reads a
  /// rejection twice before it retries a download, and the JDK's client does not allow that.
  private static HttpClient buffering(HttpClient jdk) {
    return request -> jdk.send(request).map(HttpResponse::buffer).delayUntil(HttpResponse::getBody);
  }

  private static WorkloadIdentityCredentialBuilder identity(Map<String, String> variables) {
    String client = variables.getOrDefault("AZURE_CLIENT_ID", "");
    String tenant = variables.getOrDefault("AZURE_TENANT_ID", "");
    require(
        variables.containsKey(TOKEN_FILE) && !client.isEmpty() && !tenant.isEmpty(),
        "found no credentials for Azure; set %s or %s, or give the Pod a workload identity"
            .formatted(KEY, SAS_TOKEN));
    return new WorkloadIdentityCredentialBuilder()
        .clientId(client)
        .tenantId(tenant)
        .tokenFilePath(variables.get(TOKEN_FILE))
        .authorityHost(
            variables.getOrDefault("AZURE_AUTHORITY_HOST", AzureAuthorityHosts.AZURE_PUBLIC_CLOUD))
        // Discovery would ask the public cloud, which a Pod in another may not reach.
        .disableInstanceDiscovery();
  }

  private static void require(boolean holds, String problem) {
    if (!holds) {
      throw new DestinationException(Kind.ACCESS_DENIED, problem, null);
    }
  }
}
