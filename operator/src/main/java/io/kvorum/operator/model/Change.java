package io.kvorum.operator.model;

import io.kvorum.crds.ChangeType;
import io.kvorum.operator.model.ClusterRecord.Replacement;
import java.util.Optional;

/// What a change is to do. It is decided once, when the change begins. How far it has come is
/// observed in each pass, and never stored.
public sealed interface Change
    permits Change.Bootstrap,
        Change.Adopt,
        Change.Recover,
        Change.Restore,
        Change.Grow,
        Change.Shrink,
        Change.Restart,
        Change.Replace,
        Move,
        Change.UnplannedMove {

  /// The member that the status names. In a replacement it is the successor.
  String member();

  record Bootstrap(String member) implements Change {}

  /// Starts a cluster from existing volumes, of which the member has the first.
  record Adopt(String member) implements Change {}

  /// Recovers from a lost quorum, beginning with this new member.
  record Recover(String member) implements Change {}

  /// Restores in place, beginning with this new member.
  record Restore(String member) implements Change {}

  record Grow(String member) implements Change {}

  /// Removes a member, and adds none.
  ///
  /// @param replaces present if a surplus voter or a later change takes the member's place
  record Shrink(String member, Optional<Replacement> replaces) implements Change {}

  record Restart(String member) implements Change {}

  /// Removes a failed voter, and then adds its successor. A [Move] has the other order.
  record Replace(String member, Replacement old) implements Change {}

  /// A move that 0.1.0 has begun. Its record names only the successor, and the planner completes
  /// it.
  record UnplannedMove(String member) implements Change {}

  default ChangeType type() {
    return switch (this) {
      case Bootstrap _ -> ChangeType.BOOTSTRAP_CLUSTER;
      case Adopt _ -> ChangeType.ADOPT_VOLUMES;
      case Recover _ -> ChangeType.RECOVER_QUORUM;
      case Restore _ -> ChangeType.RESTORE_CLUSTER;
      case Grow _ -> ChangeType.ADD_MEMBER;
      case Shrink _ -> ChangeType.REMOVE_MEMBER;
      case Restart _ -> ChangeType.UPDATE_MEMBER;
      case Replace _, Move _, UnplannedMove _ -> ChangeType.REPLACE_MEMBER;
    };
  }

  /// Whether its member joins a store that runs.
  default boolean addsMember() {
    return type() == ChangeType.ADD_MEMBER || type() == ChangeType.REPLACE_MEMBER;
  }

  /// The replacement that it carries out. [Shrink] overrides this with its component.
  default Optional<Replacement> replaces() {
    return switch (this) {
      case Replace replace -> Optional.of(replace.old());
      case Move move -> Optional.of(move.old());
      default -> Optional.empty();
    };
  }
}
