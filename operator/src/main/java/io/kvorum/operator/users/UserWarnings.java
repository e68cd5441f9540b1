package io.kvorum.operator.users;

import io.kvorum.crds.Finding;
import io.kvorum.crds.Reason;
import io.kvorum.crds.StoreUser;
import io.kvorum.crds.StoreUserSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.IntStream;

/// The values in a StoreUser's spec that may be meant, but usually are a mistake. A message names
/// one permission, and only by its index, because a tenant must not make a status large.
public final class UserWarnings {
  private UserWarnings() {}

  /// One warning for each reason.
  public static List<Finding> of(StoreUser user) {
    StoreUserSpec spec = user.getSpec();
    boolean isOfTenant = UserRules.isOfTenant(user);
    List<StoreUserSpec.KeyPermission> permissions =
        Objects.requireNonNullElse(spec.permissions(), List.of());
    var found = new ArrayList<Finding>();
    if (permissions.isEmpty() && !spec.root() && !(isOfTenant && spec.permissions() == null)) {
      found.add(
          new Finding(
              Reason.UNUSUAL_PERMISSIONS,
              "the user can log in, but may neither read nor write any key; add spec.permissions, such as [{prefix: /app/}]"));
    }
    IntStream.range(0, permissions.size())
        .boxed()
        .flatMap(index ->
            doubt(permissions.get(index))
                .map(why -> "spec.permissions[%d] %s".formatted(index, why))
                .stream())
        .findFirst()
        .ifPresent(why -> found.add(new Finding(Reason.UNUSUAL_PERMISSIONS, why)));
    if (isOfTenant && spec.username() != null) {
      found.add(
          new Finding(
              Reason.IGNORED_FIELD,
              "spec.username has no effect, because a tenant's user is always named NAMESPACE/NAME; read the name from the Secret"));
    }
    return List.copyOf(found);
  }

  private static Optional<String> doubt(StoreUserSpec.KeyPermission permission) {
    String prefix = permission.prefix();
    String key = permission.rangeEnd() == null ? permission.key() : null;
    // A template with an unset value gives an empty prefix. A monitor may well read all keys.
    if (prefix != null && prefix.isEmpty() && permission.access() != StoreUserSpec.KeyAccess.READ) {
      return Optional.of(
          "has an empty prefix, so the user may change every key in the store; name the prefix of its keys");
    }
    if (prefix != null && prefix.endsWith("*")) {
      return Optional.of("has a prefix that ends in *, which is no wildcard; leave the * out");
    }
    return key != null && (key.endsWith("/") || key.endsWith("*"))
        ? Optional.of("covers only one key, and none below it; use prefix, without a *")
        : Optional.empty();
  }
}
