package io.kvorum.node.backup.destination;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.api.gax.retrying.BasicResultRetryAlgorithm;
import com.google.api.gax.retrying.ResultRetryAlgorithm;
import com.google.api.gax.retrying.RetrySettings;
import com.google.auth.oauth2.GoogleCredentials;
import com.google.auth.oauth2.ServiceAccountCredentials;
import com.google.cloud.storage.HttpStorageOptions;
import com.google.cloud.storage.Storage;
import com.google.cloud.storage.StorageRetryStrategy;
import io.kvorum.node.backup.destination.DestinationException.Kind;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Configures Google's library from the environment. No error quotes a variable, because any may
/// hold a secret.
final class GcsClients {

  static final String KEY = "GCS_SERVICE_ACCOUNT_KEY";
  static final String ENDPOINT = "GCS_ENDPOINT";
  private static final String CREDENTIALS_FILE = "GOOGLE_APPLICATION_CREDENTIALS";

  /// The pauses double up to the longest, so a service that is down is given up after a minute.
  static final Duration LONGEST_PAUSE = Duration.ofSeconds(8);

  private static final int MAX_ATTEMPTS = 12;

  /// The library's default of 50 seconds would leave a slow upload no second attempt.
  private static final Duration LONGEST_CALL = Duration.ofMinutes(10);

  private GcsClients() {}

  static Storage create(Map<String, String> variables, Duration longestPause) {
    String endpoint = variables.getOrDefault(ENDPOINT, "").strip().replaceFirst("/$", "");
    if (!endpoint.matches("(https?://[\\]\\[\\w.:-]+(/[\\w./-]*)?)?")) {
      throw denied(
          ENDPOINT + " must be a URL without a query, such as https://storage.googleapis.com");
    }
    String key = variables.get(KEY);
    RetrySettings retries =
        RetrySettings.newBuilder()
            .setMaxAttempts(MAX_ATTEMPTS)
            .setInitialRetryDelayDuration(longestPause.dividedBy(32))
            .setRetryDelayMultiplier(2)
            .setMaxRetryDelayDuration(longestPause)
            .setTotalTimeoutDuration(LONGEST_CALL)
            .build();
    HttpStorageOptions.Builder options =
        HttpStorageOptions.newBuilder()
            // Objects need no project. Without one, the library would ask the metadata server.
            .setProjectId("unused")
            .setCredentials(key == null ? ofEnvironment(variables) : ofKey(key, endpoint))
            .setRetrySettings(retries)
            .setStorageRetryStrategy(new RetryWhatMayPass());
    return (endpoint.isEmpty() ? options : options.setHost(endpoint)).build().getService();
  }

  /// Application Default Credentials, which the owner of the process controls.
  private static GoogleCredentials ofEnvironment(Map<String, String> variables) {
    try {
      return GoogleCredentials.getApplicationDefault();
    } catch (IOException | IllegalArgumentException _) {
      throw denied(
          variables.containsKey(CREDENTIALS_FILE)
              ? CREDENTIALS_FILE + " names no readable file of Google's credentials; check its path"
              : "found no credentials for Google Cloud Storage; set %s, or give the Pod a workload identity"
                  .formatted(KEY));
    }
  }

  /// The key may come from anybody who can write a Secret, and Google's files of credentials can
  /// name commands to run, files to send and URLs to call. So the library never sees the file, but
  /// only an account's name and private key. The file's `token_uri` counts only if it lies below
  /// the endpoint, which gets the tokens anyway.
  private static GoogleCredentials ofKey(String json, String endpoint) {
    try {
      JsonNode key = new ObjectMapper().readTree(json);
      if (!key.path("type").asText().equals("service_account")) {
        throw wrongKey();
      }
      ServiceAccountCredentials.Builder account =
          ServiceAccountCredentials.newBuilder()
              .setClientEmail(key.required("client_email").asText())
              .setPrivateKeyId(key.required("private_key_id").asText())
              .setPrivateKeyString(key.required("private_key").asText())
              .setDefaultRetriesEnabled(false);
      String tokens = key.path("token_uri").asText();
      if (!endpoint.isEmpty() && tokens.startsWith(endpoint + "/")) {
        account.setTokenServerUri(URI.create(tokens));
      }
      return account.build();
    } catch (IOException | IllegalArgumentException _) {
      throw wrongKey();
    }
  }

  private static DestinationException wrongKey() {
    return denied(
        KEY
            + " is not the key of a service account; give the whole JSON file that Google made, whose type is service_account");
  }

  private static DestinationException denied(String problem) {
    return new DestinationException(Kind.ACCESS_DENIED, problem, null);
  }

  /// Every call of ours may be repeated. By default the library repeats no delete, and gives up on
  /// some answers that were cut off.
  private static final class RetryWhatMayPass extends BasicResultRetryAlgorithm<Object>
      implements StorageRetryStrategy {

    /// A download has no pause at which the library would notice an interrupt.
    @Override
    public boolean shouldRetry(@Nullable Throwable failure, @Nullable Object response) {
      return failure != null
          && !Thread.currentThread().isInterrupted()
          && GcsFailure.of(failure).mayPass();
    }

    @Override
    public ResultRetryAlgorithm<?> getIdempotentHandler() {
      return this;
    }

    @Override
    public ResultRetryAlgorithm<?> getNonidempotentHandler() {
      return this;
    }
  }
}
