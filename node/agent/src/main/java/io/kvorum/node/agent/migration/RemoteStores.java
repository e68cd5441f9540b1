package io.kvorum.node.agent.migration;

import io.grpc.MethodDescriptor;
import io.kvorum.node.cli.command.Invocation;
import io.kvorum.node.cli.terminal.ConsoleOutput;
import io.kvorum.node.client.CallFailure;
import io.kvorum.node.client.ChannelFactory;
import io.kvorum.node.client.ClientEndpoint;
import io.kvorum.node.client.EndpointClient;
import io.kvorum.node.client.ErrorType;
import io.kvorum.node.client.Login;
import io.kvorum.node.client.cluster.ClientChannels;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.client.identity.FollowedCluster;
import io.kvorum.node.client.identity.WrongAddressee;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.node.proto.etcd.RangeRequest;
import io.kvorum.node.proto.etcd.RangeResponse;
import io.kvorum.node.proto.standby.GetStandbyRequest;
import io.kvorum.node.proto.standby.StandbyGrpc;
import io.kvorum.node.proto.standby.StandbyState;
import io.kvorum.node.proto.standby.UpdateStandbyRequest;
import io.kvorum.node.proto.standby.UpdateStandbyResponse;
import io.kvorum.node.standby.StoreFailure;
import io.kvorum.node.standby.StoreFailure.Kind;
import io.kvorum.node.standby.StoreFailure.Side;
import io.kvorum.node.standby.Stores;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.TimeUnit;

/// The real world of an agent: the source in the command's argument, and the standby at
/// `--endpoints`.
final class RemoteStores implements Stores, Stores.Target {
  /// A page of the comparison that is larger is read again with fewer keys.
  static final ChannelFactory.Limits LIMITS =
      new ChannelFactory.Limits(Integer.MAX_VALUE, 32 << 20);

  private final ImportSource source;
  private final Path work;
  private final ConsoleOutput errors;
  private final List<ClientEndpoint> endpoints;
  private final ClientChannels channels;
  private final Login login;

  /// A new import has another ID, and the agent outlives it.
  private final FollowedCluster standby;

  private volatile Duration timeout = Duration.ZERO;
  private int attempts;
  private EndpointClient member;

  RemoteStores(Invocation invocation) throws ClientFailure, IOException {
    source = new ImportSource(invocation);
    work = Files.createDirectories(Path.of(invocation.flags().text("work-dir")));
    errors = invocation.console().errors();
    endpoints = invocation.settings().endpoints();
    channels = new ClientChannels(invocation.settings().withLimits(LIMITS));
    login = invocation.login(invocation.settings());
    standby = FollowedCluster.inTurn(endpoints);
    member = nextMember();
  }

  private EndpointClient nextMember() {
    return channels
        .client("endpoint", endpoints.get(Math.floorMod(attempts++, endpoints.size())), standby)
        .as(login);
  }

  @Override
  public long now() {
    return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
  }

  @Override
  public long unixMillis() {
    return System.currentTimeMillis();
  }

  @Override
  public void setTimeout(long millis) {
    timeout = Duration.ofMillis(millis);
  }

  @Override
  public void log(String line) {
    try {
      errors.line(Instant.ofEpochMilli(unixMillis()) + " " + line);
      errors.flush();
    } catch (ConsoleOutput.Closed _) {
      // An agent outlives its terminal: it may have to lift a fence.
    }
  }

  @Override
  public Target target() {
    return this;
  }

  @Override
  public Source connect(long clusterId) throws StoreFailure {
    return source.connect(() -> timeout, work, clusterId);
  }

  @Override
  public StandbyState get(boolean withLeases) throws StoreFailure {
    return call(
        StandbyGrpc.getGetMethod(),
        GetStandbyRequest.newBuilder().setWithLeases(withLeases).build());
  }

  @Override
  public UpdateStandbyResponse update(UpdateStandbyRequest request) throws StoreFailure {
    return call(StandbyGrpc.getUpdateMethod(), request);
  }

  @Override
  public RangeResponse range(RangeRequest request) throws StoreFailure {
    return call(KVGrpc.getRangeMethod(), request);
  }

  /// It skips members that do not run, and strangers. After any other failure the next call goes to
  /// another one.
  private <Q, R> R call(MethodDescriptor<Q, R> method, Q request) throws StoreFailure {
    for (int left = endpoints.size() - 1; ; left--) {
      try {
        return member.call(method, request, timeout);
      } catch (CallFailure e) {
        member.close();
        member = nextMember();
        boolean isAbsent =
            e.type() == ErrorType.NOT_LISTENING || WrongAddressee.of(e.status()).isPresent();
        if (left == 0 || !isAbsent) {
          throw failure(Side.TARGET, e);
        }
      }
    }
  }

  static StoreFailure failure(Side side, CallFailure failure) {
    return failure(side, failure.type(), String.valueOf(failure.getMessage()));
  }

  /// An error that is not listed is an answer, so it shows that the store runs.
  static StoreFailure failure(Side side, ErrorType type, String text) {
    return switch (type) {
      case NOT_LISTENING -> new StoreFailure(side, Kind.STOPPED, text);
      case TIMED_OUT, UNAVAILABLE, FUTURE_REVISION ->
          new StoreFailure(side, Kind.UNAVAILABLE, text);
      case COMPACTED -> new StoreFailure(side, Kind.COMPACTED, text);
      case REQUEST_TOO_LARGE, MESSAGE_TOO_LARGE ->
          new StoreFailure(
              side,
              Kind.TOO_LARGE,
              text + "; the standby's max-request-bytes must be at least the source's");
      case NO_SPACE -> new StoreFailure(side, Kind.REJECTED, text + "; raise its quota");
      case TLS_FAILED -> new StoreFailure(side, Kind.REJECTED, text + "; check the certificates");
      default ->
          new StoreFailure(
              side,
              Kind.REJECTED,
              text
                  + (type.isDenied() ? "; give the credentials of a user with the role root" : ""));
    };
  }
}
