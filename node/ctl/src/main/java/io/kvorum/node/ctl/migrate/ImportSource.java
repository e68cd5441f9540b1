package io.kvorum.node.ctl.migrate;

import io.kvorum.node.client.ClientEndpoint;
import io.kvorum.node.client.Login;
import io.kvorum.node.ctl.client.CtlChannels;
import io.kvorum.node.ctl.client.CtlConfig;
import io.kvorum.node.ctl.command.Invocation;
import io.kvorum.node.ctl.console.CtlFailure;
import io.kvorum.node.ctl.console.GoText;
import io.kvorum.node.proto.etcd.Member;
import io.kvorum.node.proto.standby.SourceFacts;
import io.kvorum.node.standby.Phases;
import io.kvorum.node.standby.StoreFailure;
import io.kvorum.node.standby.StoreFailure.Kind;
import io.kvorum.node.standby.StoreFailure.Side;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.Future;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The running store that a standby copies: the endpoints in the command's argument, and the URLs
/// that its members advertise. A fence must be lifted whichever member is lost.
public final class ImportSource {
  private static final Duration TIMEOUT = Duration.ofSeconds(15);
  private static final int DIAL_MILLIS = 2_000;

  private final List<ClientEndpoint> given;
  private final CtlChannels channels;
  private final Login login;
  private final boolean hasTls;

  /// Only those that were reached from here, by member ID.
  private final Map<Long, ClientEndpoint> advertised = new ConcurrentHashMap<>();

  /// Unknown until it has connected.
  private int voters = Integer.MAX_VALUE;

  private record Opened(SourceConnection connection, List<Member> voters) {}

  public ImportSource(Invocation invocation) throws CtlFailure, IOException {
    given = CtlConfig.endpoints(List.of(invocation.argument(0).split(",", -1)));
    CtlConfig settings =
        SecondClusterFlags.settings(invocation, "source-", given).withLimits(RemoteStores.LIMITS);
    hasTls = settings.tls().wanted() || given.getFirst().secure();
    channels = new CtlChannels(settings);
    login = settings.credentials().login(invocation.console());
  }

  /// Saves the first copy. It rejects a source that is empty, fenced or too large.
  ///
  /// @param maxBytes 0 for no limit
  public void download(Path file, long maxBytes) throws StoreFailure, IOException {
    try (SourceConnection source = connect(() -> TIMEOUT, file.resolveSibling(""), 0)) {
      SourceFacts facts = source.facts();
      long bytes = source.status().getDbSizeInUse();
      require(
          facts.getRevision() > 1,
          "it is empty; check the endpoints, or create the cluster without an import");
      require(
          facts.getAlarmsList().stream().noneMatch(Phases::isFence),
          "it was fenced by a cut-over, so its data may be old; restore a backup instead, or run etcdctl alarm disarm there");
      require(
          maxBytes == 0 || bytes <= maxBytes,
          "it holds %s, and the quota is %s; raise the size of the storage or the quota"
              .formatted(GoText.size(bytes), GoText.size(maxBytes)));
      source.download(file);
    }
  }

  private static void require(boolean condition, String otherwise) throws StoreFailure {
    if (!condition) {
      throw new StoreFailure(Side.SOURCE, Kind.REJECTED, otherwise);
    }
  }

  /// Asks all members at once, and keeps the first that answers.
  ///
  /// @param clusterId a member of another cluster is the last resort; 0 for any
  SourceConnection connect(Supplier<Duration> timeout, Path work, long clusterId)
      throws StoreFailure {
    var unused = new ArrayList<SourceConnection>();
    var attempts = new ExecutorCompletionService<Opened>(Thread::startVirtualThread);
    Stream.concat(given.stream(), advertised.values().stream())
        .distinct()
        .forEach(endpoint -> {
          var connection =
              new SourceConnection(channels.client("endpoint", endpoint).as(login), timeout, work);
          unused.add(connection);
          var _ = attempts.submit(() -> new Opened(connection, connection.open()));
        });
    var failures = new ArrayList<StoreFailure>();
    SourceConnection chosen = null;
    try {
      for (int left = unused.size(); left > 0; left--) {
        Future<Opened> attempt = attempts.take();
        if (attempt.state() == Future.State.SUCCESS) {
          chosen = attempt.resultNow().connection();
          if (clusterId == 0 || chosen.status().getHeader().getClusterId() == clusterId) {
            learn(attempt.resultNow().voters());
            break;
          }
        } else if (attempt.exceptionNow() instanceof StoreFailure failure) {
          failures.add(failure);
        } else {
          throw new IllegalStateException(attempt.exceptionNow());
        }
      }
    } catch (InterruptedException e) {
      throw new IllegalStateException("nobody interrupts this thread", e);
    }
    unused.remove(chosen);
    unused.forEach(SourceConnection::close);
    if (chosen == null) {
      throw combined(failures);
    }
    return chosen;
  }

  private void learn(List<Member> members) {
    voters = members.size();
    advertised.keySet().retainAll(members.stream().map(Member::getID).toList());
    for (Member member : members) {
      Thread.startVirtualThread(() ->
          member.getClientURLsList().stream()
              .flatMap(url -> ClientEndpoint.parse(url).stream())
              .filter(url -> mayUse(url) && isListening(url))
              .findFirst()
              .ifPresent(url -> advertised.put(member.getID(), url)));
    }
  }

  /// The password must not travel in plaintext if the given endpoints have TLS.
  boolean mayUse(ClientEndpoint url) {
    return url.secure() == hasTls;
  }

  private static boolean isListening(ClientEndpoint endpoint) {
    try (var socket = new Socket()) {
      socket.connect(new InetSocketAddress(endpoint.host(), endpoint.port()), DIAL_MILLIS);
      return true;
    } catch (IOException _) {
      return false;
    }
  }

  /// A Service without ready Pods refuses connections too. So the source has stopped only if this
  /// process has been connected, and knows an endpoint for each member.
  private StoreFailure combined(List<StoreFailure> failures) {
    boolean knowsAll =
        Math.max(Set.copyOf(given).size(), Set.copyOf(advertised.values()).size()) >= voters;
    boolean hasStopped =
        knowsAll && failures.stream().allMatch(each -> each.kind() == Kind.STOPPED);
    return failures.stream()
        .filter(each -> each.kind() == Kind.REJECTED)
        .findFirst()
        .orElseGet(() ->
            new StoreFailure(
                Side.SOURCE,
                hasStopped ? Kind.STOPPED : Kind.UNAVAILABLE,
                failures.stream()
                        .map(each -> String.valueOf(each.getMessage()))
                        .sorted()
                        .collect(Collectors.joining("; "))
                    + "; check the endpoints and the network"));
  }
}
