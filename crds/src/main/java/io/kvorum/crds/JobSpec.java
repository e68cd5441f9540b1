package io.kvorum.crds;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Max;
import io.fabric8.generator.annotation.Min;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Required;
import io.fabric8.generator.annotation.Size;
import io.fabric8.kubernetes.api.model.Quantity;
import io.fabric8.kubernetes.api.model.ResourceRequirements;
import org.jspecify.annotations.Nullable;

/// Customizes a Job. Its Pod starts from the members' resources and `podTemplate`.
@ApiType
public record JobSpec(
    @Size(max = 512)
        @Pattern("^[a-z0-9][A-Za-z0-9._:/@-]*$")
        @JsonPropertyDescription(
            "Kvorum's store image, with tag or digest. Do not name one that is older than the operator. Default: that of the operator's version, or the members' image if that is as new.")
        @Nullable String image,
    @JsonPropertyDescription(
            "CPU and memory of the Pod. Default: the members'. A Job that fills a member's volume gets at least a member's requests, unless it runs beside an old member.")
        @Nullable ResourceRequirements resources,
    @JsonPropertyDescription(
            "Customizes the Pod, on top of the members' podTemplate. The members' other containers, anti-affinity and spread constraints are left out. Init containers stay. A Job that fills a member's volume is always placed as a member is.")
        @Nullable PodTemplateSpec podTemplate,
    @JsonPropertyDescription(
            "A temporary volume for the Job's files. It needs three times the size of the database. Default: an emptyDir on the node. Above a quota of 8Gi, backups and restores use the members' storage if they can.")
        @Nullable WorkVolume workVolume,
    @Min(1)
        @Max(604_800)
        @JsonPropertyDescription(
            "Seconds after which an unfinished Job fails. Default: 7200 for each 8Gi of the quota.")
        @Nullable Long activeDeadlineSeconds) {
  /// A volume that is deleted with the Job's Pod.
  @ApiType
  public record WorkVolume(
      @Required @JsonPropertyDescription("Size of the volume, such as 20Gi.") Quantity size,
      @Size(max = 253)
          @JsonPropertyDescription("StorageClass of the volume. Default: the default StorageClass.")
          @Nullable String storageClassName) {}
}
