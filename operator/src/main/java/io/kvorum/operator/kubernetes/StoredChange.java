package io.kvorum.operator.kubernetes;

import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import com.fasterxml.jackson.databind.annotation.JsonSerialize;
import com.fasterxml.jackson.databind.util.StdConverter;
import io.kvorum.crds.ApiName;
import io.kvorum.crds.ChangeType;
import io.kvorum.operator.model.Change;
import io.kvorum.operator.model.ChangeRecord;
import io.kvorum.operator.model.ClusterRecord.Replacement;
import io.kvorum.operator.model.Motive;
import io.kvorum.operator.model.Move;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// A [ChangeRecord] as it is stored. The operator of 0.1.0 reads it too, but knows neither `order`
/// nor `motive`, and drops them.
record StoredChange(
    long id,
    ChangeType type,
    String target,
    Instant startedAt,
    String reason,
    @Nullable Replacement replaces,
    @Nullable Order order,
    @Nullable Motive motive) {

  /// What a replacement does first.
  enum Order implements ApiName {
    REMOVE,
    ADD
  }

  /// Makes Jackson store a [ChangeRecord] in this form.
  @JsonSerialize(converter = ToStored.class)
  @JsonDeserialize(converter = FromStored.class)
  interface MixIn {}

  static final class ToStored extends StdConverter<ChangeRecord, StoredChange> {
    @Override
    public StoredChange convert(ChangeRecord change) {
      Change plan = change.plan();
      return new StoredChange(
          change.id(),
          plan.type(),
          plan.member(),
          change.startedAt(),
          change.reason(),
          plan.replaces().orElse(null),
          switch (plan) {
            case Change.Replace _ -> Order.REMOVE;
            case Move _ -> Order.ADD;
            default -> null;
          },
          plan instanceof Move move ? move.motive() : null);
    }
  }

  static final class FromStored extends StdConverter<StoredChange, ChangeRecord> {
    @Override
    public ChangeRecord convert(StoredChange stored) {
      return new ChangeRecord(stored.id, stored.startedAt, stored.reason, stored.plan());
    }
  }

  private Change plan() {
    return switch (type) {
      case BOOTSTRAP_CLUSTER -> new Change.Bootstrap(target);
      case ADOPT_VOLUMES -> new Change.Adopt(target);
      case RECOVER_QUORUM -> new Change.Recover(target);
      case RESTORE_CLUSTER -> new Change.Restore(target);
      case ADD_MEMBER -> new Change.Grow(target);
      case REMOVE_MEMBER -> new Change.Shrink(target, Optional.ofNullable(replaces));
      case UPDATE_MEMBER -> new Change.Restart(target);
      case REPLACE_MEMBER -> replacement();
    };
  }

  /// Of its moves, 0.1.0 has named the old member only if that was degraded.
  private Change replacement() {
    if (replaces == null) {
      return new Change.UnplannedMove(target);
    }
    if (motive != null) {
      return new Move(target, replaces, motive);
    }
    return order == null && replaces.cause() == Replacement.Cause.DEGRADATION
        ? new Move(target, replaces, Motive.DEGRADED)
        : new Change.Replace(target, replaces);
  }
}
