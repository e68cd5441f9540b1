package io.kvorum.operator.members;

import io.kvorum.crds.MemberPhase;
import io.kvorum.operator.model.DataSafety;
import io.kvorum.operator.model.MemberHealth;
import io.kvorum.operator.model.ObservedMember;
import io.kvorum.operator.model.ReadResult;
import io.kvorum.operator.model.Situation;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.model.VolumeState;
import java.util.stream.Stream;

/// Marks the claims that hold other data than the store, and so may be the only copy of it.
///
/// The mark outlives the Pod, the StoreMember and the StoreCluster. A marked claim is never deleted
/// or adopted. [RecordRules#confirmVolumes] removes the mark if its member follows a quorum again.
public final class OtherDataRules {

  private OtherDataRules() {}

  /// It changes no member, so it also runs while the cluster is paused.
  public static Stream<Step> mark(Situation s) {
    return s.observed().members().stream()
        .filter(member -> !s.observed().leftovers().otherData().contains(member.name()))
        .filter(member -> DataSafety.holdsOtherData(s, member) || hasLeftOtherData(member))
        .flatMap(OtherDataRules::mark);
  }

  /// Whether a removed member answers for another cluster, or somebody has put another claim in the
  /// place of its own. Until it is removed for that, the answer may come from a reused address.
  private static boolean hasLeftOtherData(ObservedMember member) {
    String recorded = member.record().volumeUid();
    return member.record().phase() == MemberPhase.REMOVED
        && (member.health() instanceof MemberHealth.WrongCluster
            || (recorded != null
                && member.volume()
                    instanceof ReadResult.Known<VolumeState>(VolumeState.Present volume)
                && !recorded.equals(volume.uid())));
  }

  private static Stream<Step> mark(ObservedMember member) {
    return member.volume() instanceof ReadResult.Known<VolumeState>(VolumeState.Present volume)
            && !volume.terminating()
        ? Stream.of(
            new Step.MarkOtherData(
                member.name(), volume.uid(), "its volume holds other data than the majority's"))
        : Stream.empty();
  }
}
