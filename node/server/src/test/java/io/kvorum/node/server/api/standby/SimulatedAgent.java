package io.kvorum.node.server.api.standby;

import io.kvorum.node.core.kv.model.Alarm;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.lease.Lessor;
import io.kvorum.node.proto.etcd.LeaseTimeToLiveResponse;
import io.kvorum.node.proto.etcd.RangeRequest;
import io.kvorum.node.proto.etcd.RangeResponse;
import io.kvorum.node.proto.etcd.WatchResponse;
import io.kvorum.node.proto.mvcc.Event;
import io.kvorum.node.proto.mvcc.KeyValue;
import io.kvorum.node.proto.standby.CopiedAccounts;
import io.kvorum.node.proto.standby.SourceStatus;
import io.kvorum.node.proto.standby.StandbyState;
import io.kvorum.node.proto.standby.UpdateStandbyRequest;
import io.kvorum.node.proto.standby.UpdateStandbyResponse;
import io.kvorum.node.standby.Agent;
import io.kvorum.node.standby.StoreFailure;
import io.kvorum.node.standby.StoreFailure.Kind;
import io.kvorum.node.standby.StoreFailure.Side;
import io.kvorum.node.standby.Stores;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.random.RandomGenerator;

/// The process of a real [Agent], and its network. At each call the rest of the world may move on,
/// the process may die, and the request or its answer may be lost or late.
final class SimulatedAgent implements Stores, Stores.Target {
  /// Unwinds the stack of a process that has died.
  private static final class KilledException extends RuntimeException {
    private static final long serialVersionUID = 1;
  }

  private interface Call<T> {
    T run() throws StoreFailure;
  }

  final Agent agent;
  final long id;
  final String node;
  boolean isDead;
  boolean missesNextAnswer;

  /// It waits for a timeout, or is frozen, until this time.
  long blockedUntil;

  private final MigrationWorld world;
  private final RandomGenerator random;
  private final long clockOffset;
  private long timeout;
  private boolean isRunning;
  private boolean hasConnected;

  SimulatedAgent(MigrationWorld world, String node) {
    this.world = world;
    this.node = node;
    random = world.random;
    clockOffset = random.nextLong(-1L << 40, 1L << 40);
    id = random.nextLong() | 1;
    agent = new Agent(this, id, node, 100 << random.nextInt(6));
  }

  void run(int steps) {
    if (isRunning) {
      return;
    }
    isRunning = true;
    try {
      for (int left = steps;
          left > 0 && !isDead && world.now >= blockedUntil && agent.step();
          left--) {
        isDead |= agent.isDone();
      }
    } catch (KilledException _) {
      log("killed");
    }
    isRunning = false;
  }

  private <T> T call(Side side, Call<T> call) throws StoreFailure {
    world.beforeCall(this);
    boolean isFirewalled = side == Side.SOURCE && node.equals(world.firewalledNode);
    boolean isUp = world.isUp(side) && !isFirewalled;
    if (side == Side.SOURCE && missesNextAnswer) {
      missesNextAnswer = false;
      isUp = false;
    }
    if (isUp && !isDead && !world.losesMessage()) {
      return call.run();
    }
    if (isUp && random.nextBoolean()) {
      world.deliverLate(() -> {
        try {
          var _ = call.run();
        } catch (StoreFailure e) {
          log("a late request fails: " + e.text());
        }
      });
    }
    if (isDead) {
      throw new KilledException();
    }
    boolean isRejected = isFirewalled || (side == Side.SOURCE && world.isSourceStopped);
    blockedUntil = world.now + ((isRejected || isUp) && random.nextBoolean() ? 0 : timeout);
    throw new StoreFailure(
        side, isRejected && hasConnected ? Kind.STOPPED : Kind.UNAVAILABLE, "no answer");
  }

  @Override
  public long now() {
    return unixMillis() + clockOffset;
  }

  @Override
  public long unixMillis() {
    return Math.max(world.now, blockedUntil);
  }

  @Override
  public void setTimeout(long millis) {
    timeout = millis;
  }

  @Override
  public void log(String line) {
    world.log(node + ": " + line);
  }

  @Override
  public Target target() {
    return this;
  }

  @Override
  public StandbyState get(boolean withLeases) throws StoreFailure {
    return call(Side.TARGET, () -> world.state(withLeases));
  }

  @Override
  public UpdateStandbyResponse update(UpdateStandbyRequest request) throws StoreFailure {
    if (world.rejectsChanges && request.hasAppend()) {
      throw new StoreFailure(Side.TARGET, Kind.REJECTED, "a key is too long");
    }
    UpdateStandbyResponse.Result result = call(Side.TARGET, () -> world.update(request));
    return UpdateStandbyResponse.newBuilder().setResult(result).setState(get(false)).build();
  }

  @Override
  public RangeResponse range(RangeRequest request) throws StoreFailure {
    return call(Side.TARGET, () -> world.target.range(request, Side.TARGET));
  }

  @Override
  public Source connect(long clusterId) throws StoreFailure {
    Source source = call(Side.SOURCE, Connection::new);
    hasConnected = true;
    return source;
  }

  private final class Connection implements Source {
    private final SimulatedStore store = world.source;
    private final Deque<KeyValue> unread = new ArrayDeque<>();
    private long next;

    private <T> T ask(Call<T> call) throws StoreFailure {
      return call(
          Side.SOURCE,
          () -> {
            if (!store.equals(world.source)) {
              throw new StoreFailure(Side.SOURCE, Kind.UNAVAILABLE, "the connection has broken");
            }
            return call.run();
          });
    }

    @Override
    public RangeResponse range(RangeRequest request) throws StoreFailure {
      if (world.stallsComparisons && request.getRevision() > 0 && request.getLimit() > 0) {
        throw new StoreFailure(Side.SOURCE, Kind.COMPACTED, "compacted");
      }
      return ask(() ->
          (world.bug == MigrationWorld.Bug.NO_COMPARISON && !request.getCountOnly()
                  ? world.target
                  : store)
              .range(request, Side.SOURCE));
    }

    @Override
    public SourceStatus facts() throws StoreFailure {
      List<Long> alarms = ask(() -> store.view.alarms().stream().map(Alarm::memberId).toList());
      return SourceStatus.newBuilder()
          .setClusterId(world.sourceClusterId)
          .setVersion(world.isOldEtcd ? "3.4.0" : "3.6.0")
          .addAllAlarms(alarms)
          .setRevision(ask(() -> store.view.revision()))
          .build();
    }

    @Override
    public Optional<String> v2Obstacle() {
      return Optional.empty();
    }

    @Override
    public void setFence(long id, boolean raised) throws StoreFailure {
      var request =
          new Command.AlarmRequest(
              raised ? Alarm.Action.ACTIVATE : Alarm.Action.DEACTIVATE, id, Alarm.Type.CORRUPT);
      var _ =
          ask(() -> {
            if (StandbyMessages.rejectsFence(store.view.standby(), request)) {
              throw new StoreFailure(Side.SOURCE, Kind.REJECTED, "it takes no fence");
            }
            return store.apply(request);
          });
    }

    @Override
    public void watch(long revision) throws StoreFailure {
      if (ask(() -> revision < store.view.compactRevision())) {
        throw new StoreFailure(Side.SOURCE, Kind.UNAVAILABLE, "the watch was canceled");
      }
      unread.clear();
      next =
          world.bug == MigrationWorld.Bug.NO_COMPARISON
              ? Math.max(revision, world.target.view.revision() + 1)
              : revision;
    }

    /// What has arrived is in the spool, where no compaction reaches it.
    @Override
    public Optional<WatchResponse> events() {
      boolean hasArrived = world.isUp(Side.SOURCE) || world.isSourceStopped;
      if (unread.isEmpty() && next <= store.view.revision() && hasArrived) {
        store.history.tailMap(next).values().forEach(revision -> unread.addAll(revision.changes()));
        next = store.view.revision() + 1;
      }
      if (unread.isEmpty() || (random.nextInt(8) == 0 && !world.isSourceStopped)) {
        return Optional.empty();
      }
      var response = WatchResponse.newBuilder();
      for (int left = random.nextInt(1, 12); left > 0 && !unread.isEmpty(); left--) {
        response.addEvents(Event.newBuilder().setKv(unread.remove()));
      }
      return Optional.of(response.setFragment(!unread.isEmpty()).build());
    }

    @Override
    public List<Long> leases() throws StoreFailure {
      return ask(() -> store.lessor.ids());
    }

    @Override
    public List<LeaseTimeToLiveResponse> timesToLive(List<Long> ids) throws StoreFailure {
      return ask(() -> ids.stream().map(this::timeToLive).toList());
    }

    private LeaseTimeToLiveResponse timeToLive(long id) {
      Lessor.Left left = store.lessor.left(id, store.nanos()).orElse(new Lessor.Left(-1, 0));
      return LeaseTimeToLiveResponse.newBuilder()
          .setTTL(world.tellsEndlessTtls ? Long.MAX_VALUE / 1_000_000_000 : left.leftSeconds())
          .setGrantedTTL(left.grantedSeconds())
          .build();
    }

    @Override
    public AuthVersion authVersion() throws StoreFailure {
      return ask(() ->
          world.isOldEtcd
              ? listedVersion()
              : new AuthVersion(
                  store.view.accounts().enabled(), store.view.accounts().revision(), true));
    }

    private AuthVersion listedVersion() {
      var listed = store.accounts().getLast().toBuilder();
      listed.getUsersBuilderList().forEach(user -> user.clearPassword());
      return new AuthVersion(
          store.view.accounts().enabled(),
          Arrays.hashCode(listed.build().toByteArray()) - (1L << 32),
          listed.getUsersCount() == 0);
    }

    @Override
    public Download downloadAccounts() {
      CopiedAccounts accounts = store.accounts();
      return () ->
          ask(() -> {
            if (world.failsDownloads) {
              throw new StoreFailure(Side.SOURCE, Kind.UNAVAILABLE, "no room for its snapshot");
            }
            return !world.stallsDownloads && random.nextBoolean()
                ? Optional.of(accounts)
                : Optional.empty();
          });
    }

    @Override
    public void close() {}
  }
}
