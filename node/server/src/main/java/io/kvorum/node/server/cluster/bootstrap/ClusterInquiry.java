package io.kvorum.node.server.cluster.bootstrap;

import io.kvorum.node.config.ExitCode;
import io.kvorum.node.config.StartFailure;
import io.kvorum.node.config.Url;
import io.kvorum.node.datadir.InitialCluster;
import io.kvorum.node.net.limits.CpuLimit;
import io.kvorum.node.server.cluster.peer.ClusterProbe.Answer;
import io.kvorum.node.server.cluster.peer.DescribedCluster;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/// Asks the other members of an initial cluster to describe it, in parallel and with retries, until
/// enough is known.
///
/// A missing answer proves nothing: a slow machine may still know this member. So the inquiry waits
/// for silent members. The wait is cut short once a peer knows the cluster or a majority is about
/// to bootstrap it. A joining member cannot start without an answer, so it also waits for as long
/// as its calls time out and their timeout can still grow.
///
/// A name may lead to a *stranger* until DNS has caught up. That says nothing about the member that
/// was asked, so it is waited for like a silent one. The stranger's cluster is still reported,
/// because the flags may be wrong.
final class ClusterInquiry {
  /// The timeouts of the first attempt and, at most, of later ones. They grow, so that a dead
  /// connection is dropped early but a slow machine still gets time. The first attempt also loads
  /// gRPC and TLS, which takes about a second of CPU time.
  private static final long FIRST_ATTEMPT_MILLIS = 1_500;

  private static final long LAST_ATTEMPT_MILLIS = 4_000;

  /// A join has no use for an early second attempt, which would repeat the handshakes of the first.
  private static final long FIRST_JOIN_ATTEMPT_MILLIS = 3_000;

  /// Only a join extends its wait. Elsewhere a long attempt would use up the time of the next one.
  private static final long LAST_JOIN_ATTEMPT_MILLIS = 24_000;

  private final Bootstrap.Peers peers;
  private final InitialCluster cluster;
  private final Map<String, List<Url>> others;
  private final Purpose purpose;

  private final BlockingQueue<Reply> replies = new LinkedBlockingQueue<>();
  private final Map<String, Answer> latest = new TreeMap<>();
  private volatile boolean over;

  /// How long to wait for other members.
  ///
  /// @param silence how long to wait while no answer decides anything
  /// @param objections how long to wait for a veto after the others agree
  /// @param pause between two calls to one member
  record Timeouts(Duration silence, Duration objections, Duration pause) {
    /// Longer than a slow machine's first call, and than any later call to a live member.
    static final Timeouts USUAL =
        new Timeouts(
            CpuLimit.OF_PROCESS.stretch(Duration.ofSeconds(10)),
            CpuLimit.OF_PROCESS.stretch(Duration.ofSeconds(2)),
            Duration.ofMillis(200));
  }

  /// What the answers are for.
  sealed interface Purpose {
    /// To bootstrap this cluster, unless it exists.
    record NewCluster(long clusterId) implements Purpose {}

    /// To find an existing cluster, for a member that can start without an answer.
    record Find() implements Purpose {}

    /// To join an existing cluster, which needs an answer.
    record Join() implements Purpose {}
  }

  /// @param getsMoreTime whether a join's call timed out, and the next one has a longer timeout
  private record Reply(String name, Answer answer, boolean getsMoreTime) {}

  /// The answers of the other members.
  ///
  /// @param attempts the failed attempts
  /// @param majorityBootstraps whether a majority, with this member, is about to bootstrap the
  ///   cluster
  record Findings(List<Answer.Known> known, List<String> attempts, boolean majorityBootstraps) {}

  ClusterInquiry(Bootstrap.Peers peers, InitialCluster cluster, String self, Purpose purpose) {
    this.peers = peers;
    this.cluster = cluster;
    this.others = new TreeMap<>(cluster.members());
    this.others.remove(self);
    this.purpose = purpose;
  }

  /// Asks until enough is known, or the time is up.
  Findings make(Timeouts timeouts) {
    others.forEach((name, urls) ->
        Thread.ofVirtual()
            .name("ask-" + name)
            .start(() -> ask(name, Bootstrap.uris(urls), timeouts.pause())));
    try {
      listen(timeouts);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new StartFailure(ExitCode.FATAL, "interrupted while asking the peers", e);
    } finally {
      over = true;
    }
    return findings();
  }

  private void ask(String name, List<URI> urls, Duration pause) {
    long attemptMillis =
        purpose instanceof Purpose.Join ? FIRST_JOIN_ATTEMPT_MILLIS : FIRST_ATTEMPT_MILLIS;
    while (!over) {
      Answer answer = peers.ask(urls, attemptMillis, each -> !isFromStranger(name, each));
      boolean getsMoreTime =
          purpose instanceof Purpose.Join
              && answer instanceof Answer.Silent silent
              && silent.timedOut()
              && attemptMillis < LAST_JOIN_ATTEMPT_MILLIS;
      replies.add(new Reply(name, answer, getsMoreTime));
      if (answer instanceof Answer.Known && !isFromStranger(name, answer)) {
        return;
      }
      long most = getsMoreTime ? LAST_JOIN_ATTEMPT_MILLIS : LAST_ATTEMPT_MILLIS;
      attemptMillis = Math.max(attemptMillis, Math.min(2 * attemptMillis, most));
      LockSupport.parkNanos(pause.toNanos());
    }
  }

  private boolean isFromStranger(String name, Answer answer) {
    return switch (answer) {
      case Answer.Known(_, DescribedCluster view) ->
          !isNewCluster(view.clusterId()) && !sharesAUrl(view) && !awaitsAMember(view);
      case Answer.Bootstrapping(long clusterId, long memberId) ->
          !isNewCluster(clusterId) || memberId != cluster.memberId(name);
      case Answer.Silent _ -> false;
    };
  }

  private boolean isNewCluster(long clusterId) {
    return purpose.equals(new Purpose.NewCluster(clusterId));
  }

  /// The flags of a joining member may spell every URL differently than its cluster does.
  private boolean awaitsAMember(DescribedCluster view) {
    return purpose instanceof Purpose.Join
        && view.members().stream().anyMatch(member -> member.name().isEmpty());
  }

  private boolean sharesAUrl(DescribedCluster view) {
    List<String> listed =
        view.members().stream().flatMap(member -> member.peerUrls().stream()).toList();
    return cluster.members().values().stream()
        .flatMap(List::stream)
        .anyMatch(url -> listed.contains(url.text()));
  }

  /// The latest answers, without those of strangers.
  private List<Answer> trusted() {
    return latest.entrySet().stream()
        .filter(each -> !isFromStranger(each.getKey(), each.getValue()))
        .map(Map.Entry::getValue)
        .toList();
  }

  private void listen(Timeouts timeouts) throws InterruptedException {
    long begun = System.nanoTime();
    long limit = Long.MAX_VALUE;
    var slow = new HashMap<String, Boolean>();
    while (!allAnswersAreFinal()) {
      Reply reply = replies.poll(limit - (System.nanoTime() - begun), TimeUnit.NANOSECONDS);
      if (reply == null) {
        return;
      }
      latest.put(reply.name(), reply.answer());
      slow.put(reply.name(), reply.getsMoreTime());
      if (doOthersAgree()) {
        limit = Math.min(limit, System.nanoTime() - begun + timeouts.objections().toNanos());
      } else if (slow.containsValue(true)) {
        limit = Long.MAX_VALUE;
      } else if (latest.size() == others.size()) {
        // Ask every member at least once, however short the timeout is.
        limit = timeouts.silence().toNanos();
      }
    }
  }

  /// Whether all answers are final, so that asking again is useless.
  private boolean allAnswersAreFinal() {
    boolean bootstraps = purpose instanceof Purpose.NewCluster;
    return trusted().size() == others.size()
        && (bootstraps || others.isEmpty() || isKnown())
        && latest.values().stream()
            .allMatch(answer ->
                switch (answer) {
                  case Answer.Known _, Answer.Bootstrapping _ -> true;
                  case Answer.Silent(_, boolean nobodyListens, _) -> nobodyListens;
                });
  }

  private boolean isKnown() {
    return trusted().stream().anyMatch(Answer.Known.class::isInstance);
  }

  private boolean doOthersAgree() {
    return isKnown() || majorityBootstraps();
  }

  private boolean majorityBootstraps() {
    return purpose instanceof Purpose.NewCluster
        && 1 + trusted().stream().filter(Answer.Bootstrapping.class::isInstance).count()
            > (others.size() + 1) / 2;
  }

  private Findings findings() {
    var known = new ArrayList<Answer.Known>();
    var attempts = new ArrayList<String>();
    latest.forEach((name, answer) -> {
      switch (answer) {
        case Answer.Known found -> known.add(found);
        case Answer.Bootstrapping _ -> attempts.add(name + " is still bootstrapping a cluster");
        case Answer.Silent(List<String> tried, _, _) -> attempts.addAll(tried);
      }
    });
    return new Findings(known, attempts, majorityBootstraps());
  }
}
