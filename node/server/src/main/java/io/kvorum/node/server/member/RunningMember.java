package io.kvorum.node.server.member;

import io.kvorum.node.config.ExitCode;
import io.kvorum.node.config.StartFailure;
import io.kvorum.node.core.health.DrainAction;
import io.kvorum.node.core.health.HealthState;
import io.kvorum.node.core.raft.Leadership;
import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.core.raft.RoleName;
import io.kvorum.node.core.replica.Cluster;
import io.kvorum.node.core.replica.ReplicaEvents;
import io.kvorum.node.datadir.StopReason;
import io.kvorum.node.datadir.StopReasons;
import io.kvorum.node.net.background.Timers;
import io.kvorum.node.server.cluster.peer.PeerPort;
import io.kvorum.node.server.config.MemberConfig;
import io.kvorum.node.server.config.MemberConfig.BootstrapMode;
import io.kvorum.node.server.listener.ClientListeners;
import io.kvorum.node.server.pipeline.MemberEvents;
import io.kvorum.node.server.status.IncompatiblePeer;
import io.kvorum.node.server.status.LocalStatus;
import io.kvorum.node.storage.rocksdb.RocksStore;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The life cycle of a member: starts the parts that [MemberComponents] has wired, opens the client
/// ports once the member has joined, and stops everything in order.
public final class RunningMember implements Member {
  private static final Logger LOG = LoggerFactory.getLogger(RunningMember.class);

  /// A member that cannot reach a quorum at start still opens its ports after this time, for
  /// serializable reads and status.
  private static final long OPEN_WITHOUT_QUORUM_MILLIS = 5_000;

  private static final long DRAIN_MILLIS = 5_000;

  /// How long the clients get to receive the answer that the member has stopped.
  private static final long LAST_ANSWERS_MILLIS = 500;

  private final MemberConfig config;
  private final ClientListeners listeners;
  private final MemberEvents events;
  private final MemberId self;
  private final AtomicBoolean stopping = new AtomicBoolean();
  private final AtomicBoolean listenersOpened = new AtomicBoolean();
  private final AtomicBoolean closed = new AtomicBoolean();

  private final MemberComponents parts;
  private final LocalComponents local;
  private final PeerComponents peers;

  public static final Member.Start START =
      new Member.Start() {
        @Override
        public Member.Preparation prepare() {
          CompletableFuture<Void> loaded =
              CompletableFuture.runAsync(
                  RocksStore::prepare, Thread.ofPlatform().name("preparation").daemon()::start);
          return loaded::join;
        }

        @Override
        public Member start(
            MemberConfig config, PeerPort port, ClientListeners listeners, MemberEvents events) {
          try {
            var member = new RunningMember(config, port, listeners, events);
            member.run();
            return member;
          } catch (RuntimeException failure) {
            throw StopReasons.atStart(failure);
          }
        }
      };

  private RunningMember(
      MemberConfig config, PeerPort port, ClientListeners listeners, MemberEvents events) {
    this.config = config;
    this.listeners = listeners;
    this.events = events;
    self = new MemberId(config.identity().memberId());
    parts = new MemberComponents(config, port, listeners, events, this::failed, this::removed);
    local = parts.local;
    peers = parts.peers;
  }

  // ---- Start

  private void run() {
    if (parts.wasRemoved()) {
      removed();
      return;
    }
    events.opened();
    parts.start(new ReplicaListener(), () -> new LeaderWatch()::poll);
    if (config.bootstrapMode() instanceof BootstrapMode.Resume
        && !peers.comparison.runsBeforeServing()) {
      Timers.after(
          local.raftStage.loop(),
          OPEN_WITHOUT_QUORUM_MILLIS,
          TimeUnit.MILLISECONDS,
          this::openListeners);
    }
    LOG.info("member {} started at applied index {}", self, parts.appliedIndex());
  }

  /// Ends the streams that require a leader after three election timeouts without one. Counts
  /// heartbeats that are more than a tick late, as etcd does. Drives the search for a leader.
  private final class LeaderWatch {
    /// Finding the leader confirms the quorum. That must not expire between two searches.
    private static final long SEARCH_MILLIS = 500;

    private int leaderlessTicks;
    private long lastNanos = System.nanoTime();

    void poll() {
      long now = System.nanoTime();
      if (now - lastNanos > TimeUnit.MILLISECONDS.toNanos(2L * config.timing().tickMillis())
          && local.raft.isLeader()) {
        local
            .backend
            .counters()
            .heartbeatsFailed
            .add(Math.max(0, local.raft.cluster().members().size() - 1));
      }
      lastNanos = now;
      stopIfJoinCannotWork();
      leaderlessTicks = local.raft.leaderId() == 0 ? leaderlessTicks + 1 : 0;
      if (leaderlessTicks == 3 * config.timing().electionTicks()) {
        local.streams.endLeaderless();
      }
      if (leaderlessTicks == 0 || !local.backend.healthState().needsConfirmation()) {
        peers.leaderSearch.end();
      } else if (leaderlessTicks % Math.ceilDiv(SEARCH_MILLIS, config.timing().tickMillis()) == 0) {
        var voters = local.raft.cluster().membership().voters();
        peers.leaderSearch.ask(voters.stream().filter(voter -> !voter.equals(self)).toList());
      }
    }
  }

  /// Stops a joining member that cannot work with most of the cluster, as etcd does. It would never
  /// open its client ports, so only its exit can tell why.
  private void stopIfJoinCannotWork() {
    List<IncompatiblePeer> found = local.backend.counters().incompatiblePeers;
    if (config.bootstrapMode() instanceof BootstrapMode.Join(var members)
        && 2 * found.size() >= members.size()
        && !listenersOpened.get()) {
      stop(
          new StopReason.Defect(
              new StartFailure(
                  ExitCode.NEWER_DATA,
                  "cannot join the cluster, because "
                      + found.getFirst().describe(self, config.versions().product()))));
    }
  }

  private void openListeners() {
    if (!stopping.get() && listenersOpened.compareAndSet(false, true)) {
      Thread.ofVirtual()
          .name("open-listeners")
          .start(() -> {
            try {
              // Some clients never log in again after their token was rejected.
              peers.tokenPoll.catchUp();
              if (!stopping.get()) {
                parts.serve(listeners);
              }
            } catch (RuntimeException failure) {
              failed(failure);
            }
          });
    }
  }

  /// Handles the replica's events, on the Raft loop.
  private final class ReplicaListener implements ReplicaEvents {
    private final HealthEscalation escalation = new HealthEscalation(parts, listeners);
    private long leading;
    private MemberId leader = MemberId.NONE;

    @Override
    public void leadershipChanged(Leadership leadership) {
      boolean leads = leadership.role() == RoleName.LEADER;
      peers.network.follow(leadership.leader());
      if (!leadership.leader().equals(leader)) {
        logLeaderChange(leadership.leader(), leadership.term());
        leader = leadership.leader();
        if (!leader.isNone()) {
          local.backend.counters().leaderChanges.increment();
        }
      }
      if (leads && leading != leadership.term()) {
        leading = leadership.term();
        LOG.info("{} became leader at term {}", self, leading);
        local.lessor.lead(leadership.term(), config.machine().nanos());
      } else if (!leads && leading != 0) {
        leading = 0;
        local.lessor.follow();
      }
    }

    /// Logs etcd's exact messages, which people search for.
    private void logLeaderChange(MemberId next, long term) {
      if (next.isNone()) {
        LOG.info("raft.node: {} lost leader {} at term {}", self, leader, term);
      } else if (leader.isNone()) {
        LOG.info("raft.node: {} elected leader {} at term {}", self, next, term);
      } else {
        LOG.info("raft.node: {} changed leader from {} to {} at term {}", self, leader, next, term);
      }
    }

    @Override
    public void healthChanged(HealthState healthState) {
      escalation.follow(healthState);
    }

    @Override
    public void drain(DrainAction action) {
      escalation.perform(action);
    }

    @Override
    public void clusterChanged(Cluster cluster) {
      peers.network.follow(cluster);
    }

    @Override
    public void published() {
      LOG.atInfo()
          .addKeyValue("local-member-id", self)
          .log("published local member to cluster through raft");
      peers.comparison.beforeServing(RunningMember.this::openListeners);
    }

    /// Stops after a delay. Peers still need this member's acknowledgement, and one of its own
    /// clients may be waiting for the response to the removal.
    @Override
    public void removed() {
      long millis = (long) config.timing().electionTicks() * config.timing().tickMillis();
      Timers.after(
          local.raftStage.loop(), millis, TimeUnit.MILLISECONDS, RunningMember.this::removed);
    }
  }

  // ---- Stop

  private void removed() {
    stop(new StopReason.Removed());
  }

  private void failed(Throwable failure) {
    LOG.error("stopping the member because of an error", failure);
    stop(StopReasons.of(failure));
  }

  private void stop(StopReason reason) {
    if (stopping.compareAndSet(false, true)) {
      events.stopping(reason);
    }
  }

  @Override
  public LocalStatus status() {
    return local.backend;
  }

  @Override
  public void close(boolean graceful) {
    if (!closed.compareAndSet(false, true)) {
      return;
    }
    stopping.set(true);
    if (graceful) {
      peers.departure.awaitCutOver();
    }
    parts.drain();
    if (graceful) {
      peers.departure.handOver();
    }
    // The connections close first. etcd's Go client logs in before it resumes a watch, and ends the
    // watch if the next server does not know that token.
    listeners.drain(Integer.MAX_VALUE);
    if (graceful && local.raft.cluster().members().size() > 1) {
      Departure.spread(local.streams);
    }
    local.streams.stop();
    // Calls that outlast the drain get an answer before their connections close.
    long drainMillis = graceful ? DRAIN_MILLIS : 0;
    local.raftStage.stopAfter(drainMillis);
    listeners.close(drainMillis + LAST_ANSWERS_MILLIS);
    parts.close(graceful);
  }
}
