package io.kvorum.node.backup.destination;

import io.kvorum.node.net.tls.PemFile;
import io.kvorum.node.net.tls.Trust;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.time.Duration;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.http.apache5.Apache5HttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.regions.providers.AwsProfileRegionProvider;
import software.amazon.awssdk.regions.providers.AwsRegionProviderChain;
import software.amazon.awssdk.regions.providers.SystemSettingsRegionProvider;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;

/// Configures the AWS SDK to send only what every S3 store understands.
final class S3Clients {

  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(10);

  /// Some stores are silent while they join the parts of a large object.
  private static final Duration SILENCE_TIMEOUT = Duration.ofMinutes(2);

  private S3Clients() {}

  static S3Client create(S3Options options, AwsCredentialsProvider credentials) {
    S3ClientBuilder builder =
        S3Client.builder()
            .httpClientBuilder(http(options.caFile()))
            .credentialsProvider(credentials)
            .region(region(options.region()))
            .forcePathStyle(options.pathStyle())
            .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
            .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
            .serviceConfiguration(s3 -> s3.chunkedEncodingEnabled(false))
            // The SDK would repeat a write without looking whether the name is still free.
            .overrideConfiguration(client -> client.retryStrategy(AwsRetryStrategy.doNotRetry()));
    String endpoint = options.endpoint();
    return (endpoint == null ? builder : builder.endpointOverride(url(endpoint))).build();
  }

  private static Apache5HttpClient.Builder http(@Nullable Path caFile) {
    Apache5HttpClient.Builder http =
        Apache5HttpClient.builder()
            .connectionTimeout(CONNECT_TIMEOUT)
            .socketTimeout(SILENCE_TIMEOUT);
    if (caFile == null) {
      return http;
    }
    PemFile file = PemFile.read("--s3-cacert", caFile.toString(), IllegalArgumentException::new);
    Trust trust = Trust.in(file.certificates(), _ -> {});
    return http.tlsTrustManagersProvider(() -> new TrustManager[] {trust});
  }

  /// The SDK's own search would also ask EC2's metadata service, which takes seconds elsewhere.
  private static Region region(@Nullable String name) {
    if (name != null) {
      if (!name.matches("[A-Za-z0-9][A-Za-z0-9-]*")) {
        throw new IllegalArgumentException(
            "\"%s\" is no S3 region; give one such as eu-central-1".formatted(name));
      }
      return Region.of(name);
    }
    try {
      return new AwsRegionProviderChain(
              new SystemSettingsRegionProvider(), new AwsProfileRegionProvider())
          .getRegion();
    } catch (SdkClientException _) {
      return Region.US_EAST_1;
    }
  }

  private static URI url(String endpoint) {
    String problem =
        "\"%s\" is no S3 endpoint; give a URL such as https://s3.example.org:9000"
            .formatted(endpoint);
    try {
      var url = new URI(endpoint);
      if (!endpoint.matches("https?://[^?#@]+") || url.getHost() == null || url.getPort() > 65535) {
        throw new IllegalArgumentException(problem);
      }
      return url;
    } catch (URISyntaxException e) {
      throw new IllegalArgumentException(problem, e);
    }
  }
}
