package io.kvorum.operator.model;

import io.kvorum.crds.Finding;
import io.kvorum.crds.RestoredData;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A recovery from a lost quorum, or a restore in place. Each stage is recorded before its work
/// begins.
///
/// @param requestUid the UID of the StoreOperation
/// @param member the first member of the new cluster. All with lower serials belong to the old one.
/// @param data what was kept; null until the Job has succeeded
/// @param highestRevision the highest revision of the old cluster that the operator or a backup has
///   seen; 0 if none is known
/// @param inPlace whether it is a restore in place. That copies while the old members serve, and
///   stops them afterwards. Its `survivor` is the last of them to lead, or empty.
/// @param failure why the recovery is undone; null in the other stages
@RecordBuilder
public record RecoveryRecord(
    String requestUid,
    String survivor,
    String formerClusterId,
    String member,
    String peerUrl,
    Shortfall shortfall,
    Stage stage,
    @Nullable RestoredData data,
    long highestRevision,
    @Nullable Finding failure,
    boolean inPlace)
    implements RecoveryRecordBuilder.With {

  /// The stages, in order. `UNDOING` can follow each of the first three, and ends the recovery.
  public enum Stage {
    /// The old members' Pods are stopped.
    STOPPING,
    /// A Job copies the survivor's data to the new member's volume.
    COPYING,
    /// The new member starts, outside the Services.
    STARTING,
    UNDOING,
    /// The point of no return is passed: the new member takes the place of the old ones.
    SWITCHING,
    DONE,
    /// Somebody has taken note that data may be lost.
    ACKNOWLEDGED
  }

  /// What the quorum lacked when the recovery began. Stopped members cannot show that they could be
  /// back, but their nodes can.
  ///
  /// @param voters how many more voters it needed
  /// @param lostNodes for each voter on a node that was not ready, the name of that node
  public record Shortfall(int voters, List<String> lostNodes) {}

  /// Whether the old members still serve.
  public boolean copiesInPlace() {
    return inPlace && stage == Stage.COPYING;
  }

  public RecoveryRecord at(Stage next) {
    return withStage(next);
  }

  public RecoveryRecord copied(RestoredData kept, long seen) {
    return with()
        .stage(inPlace ? Stage.STOPPING : Stage.STARTING)
        .data(kept)
        .highestRevision(Math.max(highestRevision, seen))
        .failure(null)
        .build();
  }

  public RecoveryRecord undone(Finding why) {
    return withStage(Stage.UNDOING).withFailure(why);
  }

  /// What was kept, and what may be lost.
  public String loss() {
    if (data == null) {
      return "no data has been copied yet";
    }
    if (inPlace) {
      return "revision %d of %s is restored; the former volumes are kept%s"
          .formatted(
              data.revision(),
              data.source(),
              survivor.isEmpty()
                  ? ""
                  : ", and a Restore with claimName: %s undoes this".formatted(survivor));
    }
    String kept =
        "the data of %s was kept up to revision %d%s"
            .formatted(
                survivor,
                data.revision(),
                data.time() == null ? "" : ", with all writes before " + data.time());
    return highestRevision > data.revision()
        ? "%s; revisions %d to %d are lost, and so are any later ones"
            .formatted(kept, data.revision() + 1, highestRevision)
        : kept + "; any later writes are lost, though the operator knows of none";
  }
}
