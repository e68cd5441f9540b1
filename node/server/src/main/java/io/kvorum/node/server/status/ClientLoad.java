package io.kvorum.node.server.status;

import java.util.ArrayDeque;
import java.util.Collection;
import java.util.OptionalInt;

/// How many calls the warm members of a cluster answer. Each member measures its own, and tells its
/// peers. One that has just started learns from that whether a warm-up would spare any client.
public final class ClientLoad {

  /// The load of a peer whose release does not report it. It may be heavy.
  public static final int UNKNOWN = Integer.MAX_VALUE;

  /// A cold member answers fewer calls a second than this with a fraction of a core. A test lowers
  /// it, so that it does not depend on the machine's speed.
  private static final int HEAVY_CALLS_PER_SECOND = Integer.getInteger("kvorum.heavy-load", 250);

  /// The code of a call is optimised after 5,000 runs, and a member serves more than one kind.
  private static final long WARM_CALLS = 10_000;

  /// The rate is a mean over so many samples, so that a change of leader does not hide a load.
  private static final int SAMPLES = 3;

  /// What the peers have reported.
  public enum Others {
    /// Their warm members take a load that a cold one would serve badly.
    HEAVY,
    LIGHT,
    /// The reports so far are light, but some are missing.
    INCOMPLETE
  }

  private record Sample(long calls, long nanos) {}

  private final ArrayDeque<Sample> samples = new ArrayDeque<>();
  private int warmCallsPerSecond;
  private volatile boolean hasWarmedUp;
  private volatile Others others = Others.INCOMPLETE;

  /// Records that this member's warm-up has done all that it can.
  public void warmedUp() {
    hasWarmedUp = true;
  }

  /// Takes the calls that this member has answered so far, about once a second, on the Raft loop.
  public void sample(long calls, long nowNanos) {
    Sample oldest = samples.size() < SAMPLES ? samples.peekFirst() : samples.pollFirst();
    samples.add(new Sample(calls, nowNanos));
    if (oldest != null && (hasWarmedUp || calls >= WARM_CALLS)) {
      warmCallsPerSecond = (int) ((calls - oldest.calls) * 1e9 / (nowNanos - oldest.nanos));
    }
  }

  /// This member's recent rate of calls, or 0 while it is cold. Only the Raft loop may ask.
  public int warmCallsPerSecond() {
    return warmCallsPerSecond;
  }

  /// Takes the latest report of each peer, which is empty while there is none.
  ///
  /// @param knowsMembers whether those are all peers. A member that joins learns of them late.
  public void reported(Collection<OptionalInt> peers, boolean knowsMembers) {
    if (peers.stream().mapToLong(each -> each.orElse(0)).sum() >= HEAVY_CALLS_PER_SECOND) {
      others = Others.HEAVY;
    } else {
      others =
          knowsMembers && peers.stream().allMatch(OptionalInt::isPresent)
              ? Others.LIGHT
              : Others.INCOMPLETE;
    }
  }

  public Others others() {
    return others;
  }
}
