package io.kvorum.crds;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Default;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Required;
import io.fabric8.generator.annotation.Size;
import io.fabric8.generator.annotation.ValidationRule;
import org.jspecify.annotations.Nullable;

/// Where backups are kept: a bucket, a container in Azure or a volume.
@ApiType
@ValidationRule(
    value = "[has(self.s3), has(self.azure), has(self.gcs), has(self.volume)].exists_one(x, x)",
    message = "set exactly one of s3, azure, gcs and volume")
public record BackupDestination(
    @JsonPropertyDescription("A bucket of any store with the S3 API.") @Nullable S3 s3,
    @JsonPropertyDescription("A container of Azure Blob Storage.") @Nullable Azure azure,
    @JsonPropertyDescription("A bucket of Google Cloud Storage.") @Nullable Gcs gcs,
    @JsonPropertyDescription("A directory on a PersistentVolumeClaim.") @Nullable Claim volume) {
  private static final String ENDPOINT = "^https?://[\\]\\[A-Za-z0-9_.:-]+(/[A-Za-z0-9_./-]*)?$";

  /// Where a URL names the bucket.
  public enum AddressingStyle implements ApiName {
    VIRTUAL_HOSTED,
    PATH
  }

  /// A bucket, and how to reach it.
  @ApiType
  public record S3(
      @Required
          @Size(min = 3, max = 255)
          @Pattern("^[A-Za-z0-9][A-Za-z0-9_.-]*$")
          @JsonPropertyDescription("Name of the bucket. It must exist.")
          String bucket,
      @Size(max = 512)
          @Pattern(Api.PATH)
          @JsonPropertyDescription(
              "Directory in the bucket, such as prod/orders. Default: the top of the bucket.")
          @Nullable String prefix,
      @Size(max = 512)
          @Pattern(ENDPOINT)
          @JsonPropertyDescription(
              "URL of the S3 API, such as https://minio.example.org:9000. Default: AWS.")
          @Nullable String endpoint,
      @Size(max = 64)
          @Pattern("^[A-Za-z0-9][A-Za-z0-9_-]*$")
          @JsonPropertyDescription("Region of the bucket. Most stores other than AWS need none.")
          @Nullable String region,
      @Default("VirtualHosted")
          @JsonPropertyDescription(
              "Whether the bucket is named in the URL's host or in its path. MinIO and Ceph usually need Path.")
          AddressingStyle addressingStyle,
      @JsonPropertyDescription(
              "Secret with the keys AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. Default: the identity of the Job's service account.")
          @Nullable ObjectRef credentialsSecretRef,
      @JsonPropertyDescription(
              "Secret whose key ca.crt holds the CA of the endpoint. Default: the public CAs.")
          @Nullable ObjectRef caSecretRef,
      @Size(max = 2048)
          @Pattern("^[A-Za-z0-9][A-Za-z0-9_:/.-]*$")
          @JsonPropertyDescription(
              "ID, alias or ARN of the KMS key that encrypts the objects. Default: the bucket's setting.")
          @Nullable String kmsKeyID) {}

  /// A container of Azure Blob Storage, and how to reach it.
  @ApiType
  public record Azure(
      @Required
          @Size(max = 24)
          @Pattern("^[a-z0-9]{3,24}$")
          @JsonPropertyDescription("Name of the storage account.")
          String account,
      @Required
          @Size(max = 63)
          @Pattern("^[a-z0-9][a-z0-9-]{2,62}$")
          @JsonPropertyDescription("Name of the container. It must exist.")
          String container,
      @Size(max = 512)
          @Pattern(Api.PATH)
          @JsonPropertyDescription("Directory in the container. Default: its top.")
          @Nullable String prefix,
      @Size(max = 512)
          @Pattern(ENDPOINT)
          @JsonPropertyDescription(
              "URL of the account's Blob service. Default: https://ACCOUNT.blob.core.windows.net.")
          @Nullable String endpoint,
      @JsonPropertyDescription(
              "Secret with the key AZURE_STORAGE_KEY or AZURE_STORAGE_SAS_TOKEN. Default: the workload identity of the Job's service account.")
          @Nullable ObjectRef credentialsSecretRef) {}

  /// A bucket of Google Cloud Storage, and how to reach it.
  @ApiType
  public record Gcs(
      @Required
          @Size(min = 3, max = 222)
          @Pattern("^[a-z0-9][a-z0-9_.-]*[a-z0-9]$")
          @JsonPropertyDescription("Name of the bucket, without gs://. It must exist.")
          String bucket,
      @Size(max = 512)
          @Pattern(Api.PATH)
          @JsonPropertyDescription("Directory in the bucket. Default: its top.")
          @Nullable String prefix,
      @Size(max = 512)
          @Pattern(ENDPOINT)
          @JsonPropertyDescription(
              "URL of the service, such as a regional or private endpoint. Default: https://storage.googleapis.com.")
          @Nullable String endpoint,
      @JsonPropertyDescription(
              "Secret whose key key.json holds the JSON key of a Google service account. Default: the workload identity of the Job's service account.")
          @Nullable ObjectRef credentialsSecretRef) {}

  /// A directory on a volume.
  @ApiType
  public record Claim(
      @Required
          @Size(max = 253)
          @Pattern(Api.OBJECT_NAME)
          @JsonPropertyDescription("Name of a PersistentVolumeClaim in the same namespace.")
          String claimName,
      @Size(max = 512)
          @Pattern(Api.PATH)
          @JsonPropertyDescription("Directory on the volume. Default: its top.")
          @Nullable String subPath) {}
}
