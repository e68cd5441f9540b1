package io.kvorum.node.backup.destination;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

final class DestinationsTest {

  @Test
  void spellingsOfOnePlace_giveOneAddress() {
    for (String uri : List.of("s3://b/p/q", "s3://b/p/q/", "s3://b//p/q//")) {
      assertThat(BucketAddress.parse(uri).uri("a")).isEqualTo("s3://b/p/q/a");
    }
    assertThat(BucketAddress.parse("s3://b/").uri("")).isEqualTo("s3://b");
    assertThat(BucketAddress.parse("gs://b//p/q/").uri("a")).isEqualTo("gs://b/p/q/a");
    for (String uri : List.of("azure://acme/safe/p/q", "azure://acme/safe//p/q//")) {
      assertThat(AzureAddress.parse(uri).uri("a")).isEqualTo("azure://acme/safe/p/q/a");
    }
    assertThat(AzureAddress.parse("azure://acme/safe/").uri("")).isEqualTo("azure://acme/safe");
    for (String uri : List.of("/p/q", "/p/./q/", "file:///p/q")) {
      assertThat(Destinations.open(uri, new S3Options(null, null, false, null, null)).uri("a"))
          .isEqualTo("file:///p/q/a");
    }
  }

  @Test
  void addressThatIsMistyped_isNotTakenForADirectory() {
    for (String uri :
        List.of("", "s3://", "s3:/b", "S3://b", "s3://host:9000/b", "gcs://b", "file://p/q")) {
      assertThatIllegalArgumentException()
          .isThrownBy(() -> Destinations.open(uri, new S3Options(null, null, false, null, null)))
          .withMessageContaining("s3://BUCKET/PREFIX");
    }
  }

  @Test
  void mistypedAddressInAzure_isRejectedWithoutItsSasToken() {
    for (String uri :
        List.of(
            "azure://acme",
            "azure://acme.blob.core.windows.net/safe",
            "azure://acme/safe/p?sig=secret",
            "https://acme.blob.core.windows.net/safe?sig=secret")) {
      assertThatIllegalArgumentException()
          .isThrownBy(() -> Destinations.open(uri, new S3Options(null, null, false, null, null)))
          .withMessageContaining("azure://ACCOUNT/CONTAINER/PREFIX")
          .withMessageNotContaining("secret");
    }
  }

  @Test
  void wrongOption_isNamed() {
    for (String url :
        List.of("minio:9000", "ftp://host", "https://", "http://a b", "http://h:99999")) {
      rejects(new S3Options(url, "r", true, null, null), "is no S3 endpoint");
    }
    rejects(new S3Options(null, "eu west", true, null, null), "is no S3 region");
    rejects(new S3Options(null, "r", true, Path.of("/absent.crt"), null), "/absent.crt");
  }

  private static void rejects(S3Options options, String message) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> Destinations.open("s3://b", options))
        .withMessageContaining(message);
  }
}
