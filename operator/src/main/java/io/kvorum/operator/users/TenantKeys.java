package io.kvorum.operator.users;

import com.google.protobuf.ByteString;
import io.kvorum.crds.AuthSpec;
import io.kvorum.node.proto.tenancy.ListedRole;
import io.kvorum.operator.objects.ClusterSettings;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Keeps a tenant from the keys that were in its prefix before it.
///
/// The store knows whose keys they are, by the names of roles, so backups and imports know it too.
/// A tenant's role names its prefix. Once that has keys, an empty role notes that it was used. This
/// outlasts the tenant and its keys, until another namespace gets any part of the prefix.
public final class TenantKeys {
  private static final String USED_ROLE = "kvorum:used-prefix:";

  private static final Comparator<ByteString> ORDER =
      ByteString.unsignedLexicographicalComparator();

  private TenantKeys() {}

  /// The keys from `start`, up to but without `end`.
  public record Range(ByteString start, ByteString end) {}

  /// A prefix that a namespace has or had, according to a role.
  private record Tenure(ListedRole role, String namespace, String prefix) {
    boolean isNote() {
      return role.getName().startsWith(USED_ROLE);
    }

    /// Whether it is known to have keys, or to have had some.
    boolean wasUsed(StoredAccounts store) {
      return isNote() || role.getKeys() > 0 || store.occupied().contains(range(prefix));
    }

    boolean overlaps(String other) {
      return prefix.startsWith(other) || other.startsWith(prefix);
    }
  }

  /// The ranges for which [StoredAccounts#occupied] must tell whether they have keys: what tenants
  /// would gain, and the prefixes of unlisted roles that do not count their keys, as after a
  /// restore.
  static List<Range> toLookUp(ClusterSettings settings, StoredAccounts store) {
    if (!settings.hasAdminPort()) {
      return List.of();
    }
    List<AuthSpec.Tenant> listed = TenantRules.listed(settings);
    Set<String> roles = listed.stream().map(TenantKeys::role).collect(Collectors.toSet());
    return Stream.concat(
            listed.stream()
                .filter(entry -> asksForKeys(store, entry))
                .flatMap(entry -> gained(store, entry).stream()),
            tenures(store)
                .filter(each -> !each.isNote() && !each.role().hasTenant())
                .filter(each -> !roles.contains(each.role().getName()))
                .map(each -> range(each.prefix())))
        .distinct()
        .toList();
  }

  /// Why the entry's namespace must not get its prefix; empty if it may.
  static Optional<String> objection(StoredAccounts store, AuthSpec.Tenant entry) {
    if (!asksForKeys(store, entry)) {
      return Optional.empty();
    }
    return gained(store, entry).stream()
        .filter(store.occupied()::contains)
        .findFirst()
        .map(_ -> "would get the keys that are under %s already".formatted(entry.prefix()))
        // Deleting the keys is not enough, because a watch can still read their history.
        .or(() ->
            tenures(store)
                .filter(other -> !other.namespace().equals(entry.namespace()))
                .filter(other -> other.wasUsed(store) && other.overlaps(entry.prefix()))
                .findFirst()
                .map(other ->
                    "could read the history of the tenant %s under %s"
                        .formatted(other.namespace(), other.prefix())))
        .map(why -> why + " (choose another prefix, or allow that with existingKeys: Adopt)");
  }

  /// Whether the tenant does not have its prefix yet, and is not to get keys with it.
  private static boolean asksForKeys(StoredAccounts store, AuthSpec.Tenant entry) {
    return entry.existingKeys() != AuthSpec.ExistingKeys.ADOPT
        && !store.roles().containsKey(role(entry));
  }

  private static String role(AuthSpec.Tenant entry) {
    return Grant.TENANT_ROLE + entry.namespace() + ":" + entry.prefix();
  }

  /// The parts of the entry's prefix that its namespace neither has nor was the last to have.
  private static List<Range> gained(StoredAccounts store, AuthSpec.Tenant entry) {
    Range whole = range(entry.prefix());
    List<Range> own =
        tenures(store, entry.namespace() + ":")
            .filter(each -> each.overlaps(entry.prefix()))
            .map(each -> range(each.prefix()))
            .sorted(Comparator.comparing(Range::start, ORDER))
            .toList();
    var gaps = new ArrayList<Range>();
    ByteString next = whole.start();
    for (Range each : own) {
      gaps.add(new Range(next, each.start()));
      next = ORDER.compare(each.end(), next) > 0 ? each.end() : next;
    }
    gaps.add(new Range(next, whole.end()));
    gaps.removeIf(gap -> ORDER.compare(gap.start(), gap.end()) >= 0);
    return gaps;
  }

  /// The calls that note the prefixes in force that have got keys.
  static List<AccountRules.Change> remember(ObservedAccounts seen) {
    return seen.tenants().byNamespace().entrySet().stream()
        .flatMap(each -> remember(seen, Grant.tenantRole(each.getKey(), each.getValue())).stream())
        .toList();
  }

  /// The call that notes that the prefix of a tenant's role was used, if that is due.
  static Optional<AccountRules.Change> remember(ObservedAccounts seen, String role) {
    String note = USED_ROLE + role.substring(Grant.TENANT_ROLE.length());
    return tenure(seen.store().role(role))
        .filter(each -> each.wasUsed(seen.store()))
        .filter(each -> !seen.store().roles().containsKey(note) && !isHandedOver(seen, each))
        .map(_ -> AccountRules.addRole(note));
  }

  /// The calls that delete the notes of prefixes that were handed over.
  static List<AccountRules.Change> forget(ObservedAccounts seen) {
    return seen.store().suffixes(USED_ROLE).stream()
        .flatMap(rest -> tenure(seen.store().role(USED_ROLE + rest)).stream())
        .filter(note -> isHandedOver(seen, note))
        .map(note -> AccountRules.deleteRole(note.role().getName()))
        .toList();
  }

  /// Whether another namespace has a part of the prefix.
  private static boolean isHandedOver(ObservedAccounts seen, Tenure tenure) {
    return seen.tenants().byNamespace().entrySet().stream()
        .filter(tenant -> !tenant.getKey().equals(tenure.namespace()))
        .anyMatch(tenant -> tenure.overlaps(tenant.getValue().getPrefix().toStringUtf8()));
  }

  private static Stream<Tenure> tenures(StoredAccounts store) {
    return tenures(store, "");
  }

  private static Stream<Tenure> tenures(StoredAccounts store, String beginning) {
    return Stream.of(Grant.TENANT_ROLE + beginning, USED_ROLE + beginning)
        .flatMap(start -> store.suffixes(start).stream().map(rest -> store.role(start + rest)))
        .flatMap(role -> tenure(role).stream());
  }

  private static Optional<Tenure> tenure(ListedRole role) {
    String[] parts = role.getName().split(":", 4);
    return parts.length == 4 && !parts[3].isEmpty()
        ? Optional.of(new Tenure(role, parts[2], parts[3]))
        : Optional.empty();
  }

  private static Range range(String prefix) {
    ByteString start = ByteString.copyFromUtf8(prefix);
    return new Range(start, UserRules.ofPrefix(start).getRangeEnd());
  }
}
