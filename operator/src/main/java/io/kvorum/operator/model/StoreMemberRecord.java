package io.kvorum.operator.model;

import io.kvorum.crds.MemberPhase;
import io.kvorum.crds.RemovalCause;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// The operator's persistent state for a member. It is stored in the StoreMember.
///
/// Invariant: `memberId` and `volumeUid` never change once set. A member list without that ID means
/// that the member was removed, and a different volume means that its data is gone. `peerUrl` is
/// the last value from the member list, for use while no member responds. `node` is where it last
/// ran, or empty. `otherData` is the last result of [DataSafety#holdsOtherData]. `removalCause` is
/// written before the operator removes the member, and cleared if it stays after all. So a member
/// that has left without one counts as removed by somebody else.
@RecordBuilder
public record StoreMemberRecord(
    MemberPhase phase,
    String peerUrl,
    @Nullable String memberId,
    @Nullable String volumeUid,
    String node,
    @Nullable Outage outage,
    String reason,
    boolean otherData,
    @Nullable RemovalCause removalCause)
    implements StoreMemberRecordBuilder.With {

  public StoreMemberRecord(
      MemberPhase phase,
      String peerUrl,
      @Nullable String memberId,
      @Nullable String volumeUid,
      String node,
      @Nullable Outage outage,
      String reason) {
    this(phase, peerUrl, memberId, volumeUid, node, outage, reason, false, null);
  }

  public static StoreMemberRecord joining(String peerUrl) {
    return new StoreMemberRecord(MemberPhase.JOINING, peerUrl, null, null, "", null, "");
  }

  /// The member's entry in the last member list that was read; empty if it had none.
  public Optional<MemberListEntry> entry(String name) {
    boolean learner = phase == MemberPhase.LEARNER;
    if (memberId == null || !(learner || phase.votes())) {
      return Optional.empty();
    }
    var health = new MemberHealth.Silent("it was not asked");
    return Optional.of(new MemberListEntry(memberId, name, peerUrl, learner, health));
  }

  /// A period in which every observation found the member down. It restarts after a gap between
  /// observations, because the member may have been up during the gap. It also restarts when the
  /// member is no longer `drained`, because only then can it return.
  public record Outage(Instant since, Instant seen, boolean drained) {

    /// The longest gap between two observations. A failover of the operator takes less.
    public static final Duration LONGEST_PAUSE = Duration.ofMinutes(2);

    private static final Duration UPDATE_INTERVAL = Duration.ofMinutes(1);

    /// Extends the outage by one observation. The result changes only once a minute.
    public static Outage extend(@Nullable Outage before, Instant now, boolean drained) {
      if (before == null
          || (before.drained && !drained)
          || now.isBefore(before.seen)
          || now.isAfter(before.seen.plus(LONGEST_PAUSE))) {
        return new Outage(now, now, drained);
      }
      return now.isBefore(before.seen.plus(UPDATE_INTERVAL)) && drained == before.drained
          ? before
          : new Outage(before.since, now, drained);
    }

    /// Keeps the outage through one observation without a quorum. That time does not count, apart
    /// from its first minute or so. If it restarted the outage, a quorum that comes and goes would
    /// keep a useless voter for ever.
    public Outage pause(Instant now) {
      Duration gap = Duration.between(seen, now);
      Duration shift = gap.minus(UPDATE_INTERVAL);
      return shift.compareTo(UPDATE_INTERVAL.dividedBy(2)) < 0 || gap.compareTo(LONGEST_PAUSE) > 0
          ? this
          : new Outage(since.plus(shift), seen.plus(shift), drained);
    }
  }
}
