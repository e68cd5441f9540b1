package io.kvorum.crds;

import com.fasterxml.jackson.annotation.JsonClassDescription;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Default;
import io.fabric8.generator.annotation.Max;
import io.fabric8.generator.annotation.Min;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Required;
import io.fabric8.generator.annotation.Size;
import io.fabric8.generator.annotation.ValidationRule;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A user of a cluster, and the Secret that applications get.
@JsonClassDescription("Desired state of the user.")
@ApiType
@ValidationRule(
    value =
        "self.clusterRef == oldSelf.clusterRef && has(self.username) == has(oldSelf.username) && (!has(self.username) || self.username == oldSelf.username) && has(self.secretName) == has(oldSelf.secretName) && (!has(self.secretName) || self.secretName == oldSelf.secretName)",
    message = "clusterRef, username and secretName cannot be changed; create another StoreUser")
@ValidationRule(
    value = "!self.root || !has(self.permissions)",
    message = "root has all permissions; remove either field")
public record StoreUserSpec(
    @Required
        @JsonPropertyDescription(
            "The StoreCluster. It needs the engine Kvorum and peer TLS. It cannot be changed.")
        ClusterRef clusterRef,
    @Size(max = 55)
        @Pattern("^[A-Za-z0-9][-A-Za-z0-9_.@]*$")
        @JsonPropertyDescription(
            "Name of the user in the store. Default: that of this object. A tenant's is always NAMESPACE/NAME. It cannot be changed.")
        @Nullable String username,
    @Default("false")
        @JsonPropertyDescription("If true, the user has the role root. A tenant cannot have it.")
        Boolean root,
    @Size(max = 64)
        @JsonPropertyDescription(
            "The keys that the user may read or write. Default: a tenant's whole prefix, and otherwise none.")
        @Nullable List<KeyPermission> permissions,
    @Default("{}") @JsonPropertyDescription("How the user authenticates.") Credentials credentials,
    @Size(max = 253)
        @Pattern(Api.OBJECT_NAME)
        @JsonPropertyDescription(
            "Name of the Secret that the operator writes for applications. Default: NAME-credentials. It cannot be changed.")
        @Nullable String secretName,
    @JsonPropertyDescription(
            "Labels and annotations of that Secret. A value has at most 1,024 characters.")
        @Nullable MetadataSpec secretMetadata,
    @Default("Reject")
        @JsonPropertyDescription(
            "What to do if the store has a user of this name that the operator does not manage, such as an imported one. Adopt replaces its password and roles, and deletes its other rotations.")
        ExistingUser existingUser) {

  /// What a user may do with keys.
  public enum KeyAccess implements ApiName {
    READ,
    WRITE,
    READ_WRITE
  }

  /// The kinds of credentials.
  public enum CredentialType implements ApiName {
    PASSWORD,
    CERTIFICATE
  }

  /// What to do with a user that somebody else has made.
  public enum ExistingUser implements ApiName {
    REJECT,
    ADOPT
  }

  /// A reference to a StoreCluster.
  @ApiType
  public record ClusterRef(
      @Required
          @Size(max = 253)
          @Pattern(Api.OBJECT_NAME)
          @JsonPropertyDescription("Name of the StoreCluster.")
          String name,
      @Size(max = 63)
          @Pattern(Api.NAMESPACE)
          @JsonPropertyDescription(
              "Its namespace. Default: that of this object. Another one must list this namespace in spec.auth.tenants.")
          @Nullable String namespace) {}

  /// A prefix, a key or a range, and the access to it. The API server fills in no default here, or
  /// `kubectl apply` would find a difference each time.
  @ApiType
  @ValidationRule(
      value = "has(self.prefix) != has(self.key) && (has(self.key) || !has(self.rangeEnd))",
      message = "set either prefix, or key with or without rangeEnd")
  public record KeyPermission(
      @Size(max = 1024)
          @JsonPropertyDescription("All keys that begin with this. An empty one means all keys.")
          @Nullable String prefix,
      @Size(min = 1, max = 1024) @JsonPropertyDescription("One key, or the first of a range.")
          @Nullable String key,
      @Size(min = 1, max = 1024) @JsonPropertyDescription("The key after the range.")
          @Nullable String rangeEnd,
      @JsonPropertyDescription("What the user may do with these keys. Default: ReadWrite.")
          @Nullable KeyAccess access) {}

  /// `spec.credentials`.
  @ApiType
  @ValidationRule(
      value = "self.type == 'Password' || !has(self.passwordSecretRef)",
      message = "passwordSecretRef needs the type Password")
  public record Credentials(
      @Default("Password")
          @ValidationRule(
              value = "self == oldSelf",
              message = "cannot be changed; create another StoreUser")
          @JsonPropertyDescription("A password, or a client certificate. It cannot be changed.")
          CredentialType type,
      @JsonPropertyDescription(
              "Where the password comes from. Changing the Secret changes the password at once. Default: it is generated.")
          @Nullable SecretKeyRef passwordSecretRef,
      @Default("0")
          @Min(0)
          @Max(99_999_999)
          @ValidationRule(
              value = "self >= oldSelf",
              message = "cannot be lowered; that would make old certificates valid again")
          @JsonPropertyDescription(
              "Raise it to get new credentials. They have a user of their own, named USERNAME~ROTATION, so that the old ones can go on working during overlap. To revoke the old ones at once, also set overlap to 0s. If you delete and recreate a StoreUser, start it at a higher rotation: a certificate from a CA other than the operator's would otherwise be valid again.")
          Integer rotation,
      @Default("24h")
          @Pattern(Api.DURATION)
          @Size(max = 28)
          @JsonPropertyDescription(
              "How long the old credentials work after a rotation. Lower it if they have leaked.")
          String overlap) {}
}
