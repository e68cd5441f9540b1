package io.kvorum.node.client.identity;

import io.grpc.ConnectivityState;
import io.grpc.ConnectivityStateInfo;
import io.grpc.LoadBalancer;
import io.grpc.LoadBalancerProvider;
import io.grpc.LoadBalancerRegistry;
import io.grpc.ManagedChannelBuilder;
import io.grpc.NameResolver;
import io.grpc.Status;
import io.grpc.util.ForwardingLoadBalancer;
import io.grpc.util.ForwardingLoadBalancerHelper;
import io.grpc.util.ForwardingSubchannel;
import io.kvorum.node.client.identity.Addressee.Verdict;
import io.kvorum.node.net.background.Timers;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Hides a connection from gRPC's load balancing until its [Addressee] has accepted the server.
///
/// A check of the response would come too late for a write or a password, and gRPC reconnects
/// between two calls without telling. So each connection is checked, and no call does more work.
///
/// A rejected connection stays open and unused. Its name is looked up each second, and gRPC moves
/// to the new address when there is one. All but the picker run in the channel's synchronization
/// context.
public final class VerifyingBalancer extends ForwardingLoadBalancer {

  private static final String NAME = "kvorum_verifying";
  private static final NameResolver.Args.Key<Settings> SETTINGS =
      NameResolver.Args.Key.create(NAME);
  private static final long REVIEW_SECONDS = 1;

  static {
    LoadBalancerRegistry.getDefaultRegistry().register(new Provider());
  }

  private record Settings(String policy, Addressee addressee, ClusterStreams streams) {}

  private final Helper helper;
  private final Settings settings;
  private final LoadBalancer policy;
  private final List<Connection> connections = new CopyOnWriteArrayList<>();
  private final Timers.Timer reviews;
  private boolean isShutDown;

  /// Makes a channel send calls only to an addressee.
  ///
  /// @param policy how gRPC chooses among the accepted connections, such as `round_robin`
  public static void install(ManagedChannelBuilder<?> channel, String policy, Addressee addressee) {
    var streams = new ClusterStreams();
    channel
        .defaultLoadBalancingPolicy(NAME)
        .setNameResolverArg(SETTINGS, new Settings(policy, addressee, streams));
    if (addressee instanceof FollowedCluster) {
      channel.intercept(streams);
    }
  }

  private VerifyingBalancer(Helper helper) {
    this.helper = helper;
    settings = Objects.requireNonNull(helper.getNameResolverArgs().getArg(SETTINGS));
    policy =
        Objects.requireNonNull(
                LoadBalancerRegistry.getDefaultRegistry().getProvider(settings.policy()))
            .newLoadBalancer(new ConnectionFactory());
    reviews =
        Timers.every(
            helper.getScheduledExecutorService(),
            REVIEW_SECONDS,
            TimeUnit.SECONDS,
            () -> helper.getSynchronizationContext().execute(this::review));
  }

  private void review() {
    if (isShutDown) {
      return;
    }
    if (connections.stream().anyMatch(Connection::mayHaveOldAddress)) {
      helper.refreshNameResolution();
    }
    // After a change of address, gRPC connects only for the next call, and a stream makes none.
    if (!settings.streams().isEmpty() && connections.stream().noneMatch(each -> each.isOpen)) {
      policy.requestConnection();
    }
    // Behind a proxy, the server may change while the connection lasts.
    connections.stream()
        .filter(each -> each.isOpen && !each.isAsking && each.verdict != Verdict.ACCEPTED)
        .toList()
        .forEach(Connection::ask);
    judgeAll();
  }

  private void judgeAll() {
    List<Connection> all = List.copyOf(connections);
    // One answer may change the verdict on the others, so the addressee first sees all.
    all.forEach(Connection::judge);
    all.forEach(connection -> connection.report(connection.judge()));
    if (settings.addressee() instanceof FollowedCluster followed) {
      settings.streams().follow(followed.clusterId());
    }
  }

  /// A failed lookup must not cost a connection that works.
  @Override
  public void handleNameResolutionError(Status error) {
    if (connections.stream().noneMatch(each -> each.verdict == Verdict.ACCEPTED)) {
      super.handleNameResolutionError(error);
    }
  }

  @Override
  protected LoadBalancer delegate() {
    return policy;
  }

  @Override
  public void shutdown() {
    isShutDown = true;
    reviews.cancel();
    super.shutdown();
  }

  /// The successive connections to one endpoint.
  private final class Connection extends ForwardingSubchannel {
    private final Subchannel subchannel;
    private SubchannelStateListener listener = _ -> {};

    /// Counts the changes of state, so that the answer of an earlier connection is ignored.
    private long generation;

    private boolean isOpen;
    private long openedNanos;
    private boolean isAsking;
    private @Nullable Identity found;
    private volatile Verdict verdict = Verdict.UNDECIDED;

    Connection(Subchannel subchannel) {
      this.subchannel = subchannel;
    }

    @Override
    public void start(SubchannelStateListener policyListener) {
      listener = policyListener;
      connections.add(this);
      subchannel.start(this::onState);
    }

    private void onState(ConnectivityStateInfo state) {
      forget();
      if (state.getState() == ConnectivityState.READY) {
        isOpen = true;
        openedNanos = System.nanoTime();
        ask();
      } else {
        listener.onSubchannelState(state);
      }
    }

    private void forget() {
      generation++;
      isOpen = false;
      isAsking = false;
      found = null;
      verdict = Verdict.UNDECIDED;
    }

    private void ask() {
      long asked = generation;
      isAsking = true;
      var _ =
          IdentityProbe.ask(subchannel.asChannel())
              .whenCompleteAsync(
                  (identity, failure) -> {
                    if (asked == generation) {
                      onAnswer(identity, failure);
                    }
                  },
                  helper.getSynchronizationContext());
    }

    private void onAnswer(@Nullable Identity identity, @Nullable Throwable failure) {
      isAsking = false;
      if (failure == null) {
        found = identity;
        judgeAll();
      } else if (verdict != Verdict.ACCEPTED) {
        found = null;
        verdict = Verdict.UNDECIDED;
        Status status = Status.fromThrowable(failure);
        // The calls to a server that hangs run into their own deadlines.
        if (status.getCode() != Status.Code.DEADLINE_EXCEEDED) {
          fail(
              Status.UNAVAILABLE
                  .withDescription(status.getDescription())
                  .withCause(status.getCause()));
        }
      }
    }

    private Verdict judge() {
      if (found == null) {
        return Verdict.UNDECIDED;
      }
      return found.clusterId() == 0
          ? Verdict.ACCEPTED
          : settings.addressee().judge(endpoint(), found);
    }

    private void report(Verdict next) {
      if (next == verdict || found == null) {
        return;
      }
      verdict = next;
      switch (next) {
        case ACCEPTED ->
            listener.onSubchannelState(ConnectivityStateInfo.forNonError(ConnectivityState.READY));
        case REJECTED -> fail(WrongAddressee.status(found));
        case UNDECIDED ->
            listener.onSubchannelState(
                ConnectivityStateInfo.forNonError(ConnectivityState.CONNECTING));
      }
    }

    private void fail(Status why) {
      listener.onSubchannelState(ConnectivityStateInfo.forTransientFailure(why));
    }

    /// Without a known cluster ID, even an accepted server may be a stranger while DNS is late.
    private boolean mayHaveOldAddress() {
      return isOpen
          && (verdict != Verdict.ACCEPTED
              || (settings.addressee() instanceof FollowedCluster
                  && System.nanoTime() - openedNanos < FollowedCluster.LATE_DNS.toNanos()));
    }

    private InetSocketAddress endpoint() {
      SocketAddress address = getAllAddresses().getFirst().getAddresses().getFirst();
      return address instanceof InetSocketAddress resolved
          ? InetSocketAddress.createUnresolved(resolved.getHostString(), resolved.getPort())
          : InetSocketAddress.createUnresolved(address.toString(), 0);
    }

    @Override
    public void shutdown() {
      forget();
      connections.remove(this);
      super.shutdown();
    }

    @Override
    protected Subchannel delegate() {
      return subchannel;
    }
  }

  private final class ConnectionFactory extends ForwardingLoadBalancerHelper {
    @Override
    public Subchannel createSubchannel(CreateSubchannelArgs arguments) {
      return new Connection(helper.createSubchannel(arguments));
    }

    @Override
    public void updateBalancingState(ConnectivityState state, SubchannelPicker picker) {
      boolean hasNone = state == ConnectivityState.TRANSIENT_FAILURE;
      helper.updateBalancingState(state, hasNone ? new UnhealthyPicker(picker) : picker);
    }

    @Override
    protected Helper delegate() {
      return helper;
    }
  }

  /// Takes any accepted connection, for a policy that has none because all fail its health check.
  /// Members whose disks are full still serve reads.
  private final class UnhealthyPicker extends SubchannelPicker {
    private final SubchannelPicker failing;

    UnhealthyPicker(SubchannelPicker failing) {
      this.failing = failing;
    }

    @Override
    public PickResult pickSubchannel(PickSubchannelArgs call) {
      List<Connection> accepted =
          connections.stream().filter(each -> each.verdict == Verdict.ACCEPTED).toList();
      return accepted.isEmpty()
          ? failing.pickSubchannel(call)
          : PickResult.withSubchannel(
              accepted.get(ThreadLocalRandom.current().nextInt(accepted.size())).subchannel);
    }
  }

  private static final class Provider extends LoadBalancerProvider {
    @Override
    public LoadBalancer newLoadBalancer(Helper helper) {
      return new VerifyingBalancer(helper);
    }

    @Override
    public String getPolicyName() {
      return NAME;
    }

    @Override
    public boolean isAvailable() {
      return true;
    }

    /// It only ranks providers of the same name.
    @Override
    public int getPriority() {
      return 0;
    }
  }
}
