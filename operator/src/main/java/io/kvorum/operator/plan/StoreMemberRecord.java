package io.kvorum.operator.plan;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// What the operator must remember of a member.
///
/// Invariants: `memberId` and `volumeUid`, once set, never change: a list without that ID means the
/// member was removed, another volume means its data is gone. `peerUrl` is what the store's list
/// last said, for the times when nobody answers.
public record StoreMemberRecord(
    Phase phase,
    String peerUrl,
    @Nullable String memberId,
    @Nullable String volumeUid,
    @Nullable Outage outage,
    String reason) {

  public static StoreMemberRecord announced(String peerUrl) {
    return new StoreMemberRecord(Phase.JOINING, peerUrl, null, null, null, "");
  }

  /// Its entry in the store's list when that was last read; empty if it had none.
  public Optional<MemberListEntry> entry(String name) {
    boolean learner = phase == Phase.LEARNER;
    return Optional.ofNullable(memberId)
        .filter(_ -> learner || phase.votes())
        .map(id -> new MemberListEntry(id, name, peerUrl, learner, new MemberHealth.Silent("it was not asked")));
  }

  /// A time in which a member was down at every look, and the looks followed each other closely.
  /// Nobody knows what happened while nobody looked, so after a pause it begins anew.
  public record Outage(Instant since, Instant seen) {

    /// The longest pause between two looks; another operator takes over in less.
    static final Duration LONGEST_PAUSE = Duration.ofMinutes(2);

    private static final Duration NOTED_EVERY = Duration.ofMinutes(1);

    /// The outage by one more look at which the member is down. It changes every minute only.
    static Outage goesOn(@Nullable Outage before, Instant now) {
      if (before == null
          || now.isBefore(before.seen)
          || now.isAfter(before.seen.plus(LONGEST_PAUSE))) {
        return new Outage(now, now);
      }
      return now.isBefore(before.seen.plus(NOTED_EVERY)) ? before : new Outage(before.since, now);
    }
  }

  /// Where the member stands in its life.
  public enum Phase {
    /// Announced here, not yet to the store.
    JOINING("Joining"),
    LEARNER("Learner"),
    VOTER("Voter"),
    /// A voter that does not answer.
    SUSPECT("Suspect"),
    /// No longer in the store's list.
    GONE("Gone");

    private final String text;

    Phase(String text) {
      this.text = text;
    }

    /// Whether the store counted it as a voter when it was last asked.
    boolean votes() {
      return this == VOTER || this == SUSPECT;
    }

    public String text() {
      return text;
    }
  }
}
