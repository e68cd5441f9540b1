package io.kvorum.crds;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Max;
import io.fabric8.generator.annotation.Min;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Required;
import io.fabric8.generator.annotation.Size;
import io.fabric8.kubernetes.api.model.ResourceRequirements;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Customizes the Jobs that make and restore backups. They run on the nodes that the members may
/// run on, and as the same user.
@JsonIgnoreProperties(ignoreUnknown = true)
@JsonInclude(JsonInclude.Include.NON_NULL)
public record BackupJobSpec(
    @Size(max = 253)
        @Pattern(BackupDestination.OBJECT_NAME)
        @JsonPropertyDescription(
            "ServiceAccount of the Pod. Set it to reach a bucket with the Pod's identity.")
        @Nullable String serviceAccountName,
    @Size(max = 512)
        @Pattern("^[a-z0-9][A-Za-z0-9._:/@-]*$")
        @JsonPropertyDescription(
            "Kvorum's store image, with tag or digest. Default: the members' image; for upstream etcd, the store image of the operator's version.")
        @Nullable String image,
    @JsonPropertyDescription(
            "CPU and memory of the Pod. Default: requests of 100m and 256Mi, and no limits.")
        @Nullable ResourceRequirements resources,
    @Size(max = 64)
        @JsonPropertyDescription(
            "Labels to add to the Pod. Keys that start with kvorum.io/ are ignored.")
        @Nullable Map<String, String> labels,
    @Size(max = 64)
        @JsonPropertyDescription(
            "Annotations to add to the Pod. Keys that start with kvorum.io/ are ignored.")
        @Nullable Map<String, String> annotations,
    @JsonPropertyDescription(
            "A temporary volume for the Job's files. It needs three times the size of the database. Default: an emptyDir on the node.")
        @Nullable WorkVolume workVolume,
    @Min(1)
        @Max(604_800)
        @JsonPropertyDescription("Seconds after which an unfinished Job fails. Default: 7200.")
        @Nullable Long activeDeadlineSeconds) {

  public static final BackupJobSpec DEFAULT =
      new BackupJobSpec(null, null, null, null, null, null, null);

  static final String BYTES = "^[1-9][0-9]{0,8}(Ki|Mi|Gi|k|M|G)?$";

  /// A volume that is deleted with the Job's Pod.
  @JsonIgnoreProperties(ignoreUnknown = true)
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record WorkVolume(
      @Required
          @Size(max = 32)
          @Pattern(BYTES)
          @JsonPropertyDescription("Size of the volume, such as 20Gi.")
          @Nullable String size,
      @Size(max = 253)
          @JsonPropertyDescription("StorageClass of the volume. Default: the default StorageClass.")
          @Nullable String storageClassName) {}
}
