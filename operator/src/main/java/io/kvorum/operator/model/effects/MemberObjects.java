package io.kvorum.operator.model.effects;

import io.kvorum.operator.model.PodState;
import io.kvorum.operator.model.StoreMemberRecord;
import io.kvorum.operator.model.VolumeState;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/// The objects that have one member's name. Each may exist without the others.
public record MemberObjects(@Nullable Recorded storeMember, PodState pod, Claim claim) {

  /// A StoreMember.
  public record Recorded(
      String uid, int serial, boolean seed, Instant createdAt, StoreMemberRecord record) {}

  /// A volume claim with its marks.
  public record Claim(VolumeState state, boolean redundant, boolean otherData) {
    Claim with(VolumeState next) {
      return new Claim(next, redundant, otherData);
    }
  }

  MemberObjects with(Recorded next) {
    return new MemberObjects(next, pod, claim);
  }

  MemberObjects with(PodState next) {
    return new MemberObjects(storeMember, next, claim);
  }

  MemberObjects with(Claim next) {
    return new MemberObjects(storeMember, pod, next);
  }
}
