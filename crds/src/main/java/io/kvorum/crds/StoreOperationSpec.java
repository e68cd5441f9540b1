package io.kvorum.crds;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Max;
import io.fabric8.generator.annotation.Min;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Required;
import io.fabric8.generator.annotation.Size;
import io.fabric8.generator.annotation.ValidationRule;
import org.jspecify.annotations.Nullable;

/// What shall be done, and to which cluster. It never changes.
@JsonIgnoreProperties(ignoreUnknown = true)
@JsonInclude(JsonInclude.Include.NON_NULL)
@ValidationRule(
    value = "self == oldSelf",
    message = "spec: an operation cannot be changed; delete it and create another")
@ValidationRule(
    value = "(self.type == 'ReplaceMember') == has(self.replaceMember)",
    message = "spec.replaceMember: required with type ReplaceMember and with no other")
@ValidationRule(
    value = "self.type == 'MoveLeader' || !has(self.moveLeader)",
    message = "spec.moveLeader: allowed only with type MoveLeader")
public record StoreOperationSpec(
    @Required @JsonPropertyDescription("The StoreCluster, in the same namespace.")
        @Nullable ClusterRef clusterRef,
    @Required
        @Size(max = 32)
        @Pattern("^(MoveLeader|ReplaceMember)$")
        @JsonPropertyDescription(
            "MoveLeader makes another voter the leader. ReplaceMember replaces a voter by a new"
                + " member with a new volume.")
        @Nullable String type,
    @JsonPropertyDescription("Settings of the type MoveLeader.") @Nullable MoveLeader moveLeader,
    @JsonPropertyDescription("Settings of the type ReplaceMember.")
        @Nullable ReplaceMember replaceMember,
    @Min(0)
        @Max(Integer.MAX_VALUE)
        @JsonPropertyDescription(
            "The operation is deleted so many seconds after it has succeeded or failed. Default: it"
                + " is kept.")
        @Nullable Integer ttlSecondsAfterFinished) {

  /// A StoreCluster of the same namespace.
  @JsonIgnoreProperties(ignoreUnknown = true)
  public record ClusterRef(
      @Required
          @Size(min = 1, max = 40)
          @Pattern("^[a-z]([-a-z0-9]*[a-z0-9])?$")
          @JsonPropertyDescription("Name of the StoreCluster.")
          @Nullable String name) {}

  /// Who shall lead.
  @JsonIgnoreProperties(ignoreUnknown = true)
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record MoveLeader(
      @Size(min = 1, max = 63)
          @JsonPropertyDescription(
              "Name of the voter that shall lead. Default: the newest healthy voter that does not"
                  + " lead.")
          @Nullable String to) {}

  /// Who shall be replaced.
  @JsonIgnoreProperties(ignoreUnknown = true)
  public record ReplaceMember(
      @Required @Size(min = 1, max = 63) @JsonPropertyDescription("Name of the voter to replace.")
          @Nullable String member) {}
}
