package io.kvorum.crds;

import com.fasterxml.jackson.annotation.JsonClassDescription;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.kubernetes.api.model.Condition;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The state of a user.
@JsonClassDescription("State of the user.")
@ApiType
public record StoreUserStatus(
    @JsonPropertyDescription(
            "Generation of the spec that this status describes. It is -1 until the operator has seen the object.")
        @Nullable Long observedGeneration,
    @JsonPropertyDescription(
            "Ready is true when the store and the Secret match the spec, Stalled if manual action is needed, and Reconciling otherwise. Waiting is present during a problem that may end by itself, and Stalled follows after ten minutes.")
        @Nullable List<Condition> conditions,
    @JsonPropertyDescription(
            "Values in the spec that apply, but usually are a mistake, and a limit that the tenant is near.")
        @Nullable List<Finding> warnings,
    @JsonPropertyDescription("Name of the user in the store.") @Nullable String username,
    @JsonPropertyDescription("Name of the Secret for applications.") @Nullable String secretName,
    @JsonPropertyDescription("Users of earlier rotations whose credentials still work.")
        @Nullable List<String> previousUsernames,
    @JsonPropertyDescription("When the operator revokes the credentials of earlier rotations.")
        @Nullable Instant previousExpirationTime,
    @JsonPropertyDescription("Number of keys under a tenant's prefix.") @Nullable Long keys,
    @JsonPropertyDescription(
            "Bytes that those keys count against the quota. History is not counted.")
        @Nullable Long bytes,
    @JsonPropertyDescription("The tenant's quota, if it has one.") @Nullable Long quotaBytes) {
  public static final StoreUserStatus EMPTY =
      new StoreUserStatus(null, null, null, null, null, null, null, null, null, null);
}
