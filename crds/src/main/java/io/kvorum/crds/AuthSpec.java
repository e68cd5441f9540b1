package io.kvorum.crds;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Default;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Required;
import io.fabric8.generator.annotation.Size;
import io.fabric8.generator.annotation.ValidationRule;
import io.fabric8.kubernetes.api.model.Quantity;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// `spec.auth`: authentication, root's password and the tenants.
@ApiType
@ValidationRule(
    value = "self.enabled || !has(self.tenants)",
    message = "tenants need authentication; without it each could read the others' keys")
public record AuthSpec(
    @Default("true")
        @JsonPropertyDescription(
            "Whether clients must log in. The default applies only if auth is set. An edit restarts no member.")
        Boolean enabled,
    @JsonPropertyDescription(
            "A Secret with the password that root should have. Changing the Secret changes the password. Default: the operator generates one, unless the store already has a root that the operator does not manage, as after an import. A password that the operator manages is also in the Secret NAME-root.")
        @Nullable SecretKeyRef rootPasswordSecretRef,
    @Size(max = 1000)
        @JsonPropertyDescription(
            "Other namespaces that may have StoreUsers of this cluster. They need the engine Kvorum and peer TLS.")
        @Nullable List<Tenant> tenants) {

  /// What one namespace gets.
  @ApiType
  public record Tenant(
      @Required
          @Size(max = 63)
          @Pattern(Api.NAMESPACE)
          @JsonPropertyDescription("Name of the namespace.")
          String namespace,
      @Required
          @Size(min = 1, max = 256)
          @JsonPropertyDescription(
              "Its users can reach only keys with this prefix. It must not overlap that of another tenant.")
          String prefix,
      @JsonPropertyDescription(
              "Its users' writes are rejected when the keys under the prefix take this much. Default: no limit.")
          @Nullable Quantity quotaBytes,
      @JsonPropertyDescription(
              "What to do if the namespace would get keys with its prefix that it has not written, such as those of a removed tenant. With Reject the entry is invalid then. Adopt lets its users read and change them. Default: Reject.")
          @Nullable ExistingKeys existingKeys) {}

  /// What to do with the keys that were in a prefix before its tenant.
  public enum ExistingKeys implements ApiName {
    REJECT,
    ADOPT
  }
}
