package io.kvorum.operator.users;

import io.kvorum.crds.Finding;
import io.kvorum.crds.Reason;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// A step that [AuthRules] or [UserRules] has chosen.
public sealed interface AccountStep {
  /// Calls to the store, in order. It is safe to stop after any of them.
  ///
  /// @param revocations the calls to make instead of the rest, if the store has no room for one
  record Update(
      List<AccountRules.Change> changes, String reason, List<AccountRules.Change> revocations)
      implements AccountStep {
    Update(List<AccountRules.Change> changes, String reason) {
      this(changes, reason, List.of());
    }

    /// What remains to be done after the store had no room for this change.
    Update withoutRoomFor(AccountRules.Change rejected) {
      var done = Set.copyOf(changes.subList(0, changes.indexOf(rejected)));
      return new Update(
          revocations.stream().distinct().filter(each -> !done.contains(each)).toList(), reason);
    }
  }

  /// Adds the revocations that are due, so that they never wait for room in the store.
  default AccountStep orAtLeast(Supplier<List<AccountRules.Change>> revocations) {
    return this instanceof Update update
        ? new Update(update.changes(), update.reason(), revocations.get())
        : this;
  }

  /// Writes the Secret of a user whose credentials work.
  record WriteSecret(String username) implements AccountStep {}

  /// The members that wait for an ID may admit clients. [ClosingRules] makes the step for that.
  record Open() implements AccountStep {}

  /// Nothing can be changed now.
  ///
  /// @param finding why the result is not as declared; null if it is
  /// @param verified whether a StoreUser's permissions and credentials were compared with the store
  record Report(@Nullable Finding finding, boolean verified) implements AccountStep {
    /// Whether more will be done without a person.
    boolean waits() {
      return finding != null && finding.reason() == Reason.PROGRESSING;
    }
  }
}
