package io.kvorum.node.core.kv.model;

import java.util.List;

/// Changes a standby that still has this version. Each update raises the version, so a late copy of
/// it does nothing. Whole revisions need not: revision N is taken only at N - 1.

public record StandbyCommand(long version, Update update) implements Command {

  /// What changes.
  public sealed interface Update {}

  /// Replaces the record.
  ///
  /// @param bumpTo a lower revision is raised to this one, and all history is compacted
  public record Replace(Standby.Mode mode, Bytes note, long bumpTo) implements Update {}

  /// Keeps a part of what is too large for one entry.
  public record Stage(Part part) implements Update {}

  /// Appends whole revisions, or one that is staged.
  public record Append(Part last) implements Update {}

  /// Replaces all users and roles.
  public record SetAccounts(boolean enabled, long revision, Part last) implements Update {}

  /// Sets TTLs. A TTL of 0 ends a lease without keys, or releases a pinned one.
  public record SetLeases(List<Lease> leases) implements Update {}

  /// Copied data.
  ///
  /// @param index the number of staged parts before this one
  /// @param changes in the source's order; a deletion has the version 0
  /// @param accounts adds users and roles, and grants them roles and permissions
  public record Part(int index, List<KeyValue> changes, List<AuthCommand> accounts) {}

  /// The changes of keys in this entry.
  public List<KeyValue> changes() {
    return switch (update) {
      case Stage(Part part) -> part.changes();
      case Append(Part last) -> last.changes();
      case Replace _, SetAccounts _, SetLeases _ -> List.of();
    };
  }
}
