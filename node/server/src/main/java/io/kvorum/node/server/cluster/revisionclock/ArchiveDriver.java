package io.kvorum.node.server.cluster.revisionclock;

import io.kvorum.node.core.kv.model.ArchiveCommand;
import io.kvorum.node.core.kv.model.Hold;
import io.kvorum.node.core.kv.model.TimeSample;
import io.kvorum.node.core.kv.read.ArchiveView;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.core.raft.Membership;
import io.kvorum.node.core.replica.Answer;
import io.kvorum.node.net.background.BackgroundFailures;
import io.kvorum.node.server.pipeline.LatestView;
import io.kvorum.node.server.pipeline.PendingCall;
import io.kvorum.node.server.pipeline.Proposer;
import io.kvorum.node.server.status.MemberCounters;
import io.kvorum.node.server.status.RaftStatus;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// On the leader, proposes the samples of the revision clock and the release of broken holds. Runs
/// on the Raft loop.
public final class ArchiveDriver {
  private static final Logger LOG = LoggerFactory.getLogger(ArchiveDriver.class);

  /// While there is a hold, each poll may take a sample.
  private static final int POLLS_PER_SAMPLE_WITHOUT_HOLD = 10;

  private final RaftStatus raft;
  private final LatestView views;
  private final Proposer proposer;
  private final PeerClocks clocks;
  private final SteadyClock ownClock = new SteadyClock(System::currentTimeMillis, System::nanoTime);
  private int pollsUntilSample;
  private boolean underWay;

  public ArchiveDriver(RaftStatus raft, LatestView views, Proposer proposer, PeerClocks clocks) {
    this.raft = raft;
    this.views = views;
    this.proposer = proposer;
    this.clocks = clocks;
  }

  /// Logs and counts a hold that this member's compaction has given up. Any thread may call it.
  public static void reportBroken(Hold hold, MemberCounters counters) {
    counters.holdsBroken.increment();
    LOG.warn(
        "the next backup to archive {} will be a full one: the history that was kept for its next delta, from revision {}, took more than its {} bytes or than the disk has free, and was dropped",
        hold.archive(),
        hold.firstRevision(),
        hold.maxBytes());
  }

  /// Call it each second.
  public void poll() {
    pollsUntilSample = Math.max(0, pollsUntilSample - 1);
    if (underWay || !raft.isLeader()) {
      return;
    }
    try (ReadView view = views.retain()) {
      ArchiveView archive = view.archive();
      List<Hold> intact = archive.intactHolds();
      Optional<Hold> broken =
          archive.holds().stream().filter(hold -> !intact.contains(hold)).findFirst();
      long sampled = archive.newestSample().map(TimeSample::revision).orElse(1L);
      if (broken.isPresent()) {
        propose(
            new ArchiveCommand.ReleaseHold(broken.get().archive(), broken.get().firstRevision()));
      } else if (view.revision() > sampled && (pollsUntilSample == 0 || !intact.isEmpty())) {
        sample(view.revision());
      }
    }
  }

  /// The revision is fixed before any clock is read, so the sample is true however late it commits.
  private void sample(long revision) {
    underWay = true;
    pollsUntilSample = POLLS_PER_SAMPLE_WITHOUT_HOLD;
    Membership membership = raft.cluster().membership();
    var poll = new ClockPoll(membership);
    for (MemberId voter : membership.voters()) {
      if (voter.value() == raft.memberId()) {
        poll.add(ownClock.unixMillis());
      } else {
        var _ = clocks.unixMillisOf(voter).whenComplete((millis, _) -> poll.add(millis));
      }
    }
    BackgroundFailures.watch(
        poll.result()
            .thenAccept(time -> {
              underWay = false;
              time.ifPresent(millis ->
                  propose(new ArchiveCommand.SampleTime(new TimeSample(revision, millis))));
            }));
  }

  /// A command that fails is due again at a later poll.
  private void propose(ArchiveCommand command) {
    underWay = true;
    proposer.propose(
        command,
        new PendingCall() {
          @Override
          protected void answered(Answer answer) {
            underWay = false;
          }
        });
  }
}
