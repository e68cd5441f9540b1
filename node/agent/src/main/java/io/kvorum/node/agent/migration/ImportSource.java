package io.kvorum.node.agent.migration;

import io.kvorum.node.cli.command.Invocation;
import io.kvorum.node.cli.command.SecondClusterFlags;
import io.kvorum.node.client.CallFailure;
import io.kvorum.node.client.ClientEndpoint;
import io.kvorum.node.client.EndpointClient;
import io.kvorum.node.client.Login;
import io.kvorum.node.client.cluster.ClientChannels;
import io.kvorum.node.client.cluster.ClientConfig;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.client.compat.GoText;
import io.kvorum.node.client.identity.Addressee;
import io.kvorum.node.client.identity.WrongAddressee;
import io.kvorum.node.net.limits.CpuLimit;
import io.kvorum.node.proto.etcd.MaintenanceGrpc;
import io.kvorum.node.proto.etcd.Member;
import io.kvorum.node.proto.etcd.StatusRequest;
import io.kvorum.node.proto.standby.SourceStatus;
import io.kvorum.node.standby.Phases;
import io.kvorum.node.standby.StoreFailure;
import io.kvorum.node.standby.StoreFailure.Kind;
import io.kvorum.node.standby.StoreFailure.Side;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.Future;
import java.util.function.BiFunction;
import java.util.function.IntConsumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import java.util.stream.Stream;

/// The running store that a standby copies: the endpoints in the command's argument, and the URLs
/// that its members advertise. A fence must be lifted whichever member is lost.
public final class ImportSource {
  private static final Duration TIMEOUT = CpuLimit.OF_PROCESS.stretch(Duration.ofSeconds(15));
  private static final int DIAL_MILLIS = 2_000;

  private enum Dial {
    ACCEPTED,
    REFUSED,
    UNREACHABLE
  }

  private final List<ClientEndpoint> given;
  private final Invocation invocation;
  private final boolean hasTls;
  private ClientChannels channels;
  private ClientConfig.Tls tls;
  private Login login;

  /// Only those that were reached from here, by member ID.
  private final Map<Long, ClientEndpoint> advertised = new ConcurrentHashMap<>();

  /// Empty until it has connected.
  private List<Member> voters = List.of();

  /// The last address of each endpoint. A name is also lost when DNS fails, or a Pod is not ready.
  private final Map<ClientEndpoint, InetSocketAddress> addresses = new ConcurrentHashMap<>();

  private final BiFunction<String, Integer, InetSocketAddress> resolver;
  private final DatabaseSizes sizes = new DatabaseSizes();
  private Future<?> lookup = CompletableFuture.completedFuture("");

  public ImportSource(Invocation invocation) throws ClientFailure, IOException {
    this(invocation, InetSocketAddress::new);
  }

  ImportSource(Invocation invocation, BiFunction<String, Integer, InetSocketAddress> resolver)
      throws ClientFailure, IOException {
    this.resolver = resolver;
    given = ClientConfig.endpoints(invocation.argument(0));
    this.invocation = invocation;
    ClientConfig settings = readSettings();
    hasTls = settings.tls().wanted() || given.getFirst().secure();
    channels = new ClientChannels(settings);
    tls = settings.tls();
    login = invocation.login(settings);
  }

  private ClientConfig readSettings() throws ClientFailure {
    return SecondClusterFlags.settings(invocation, "source-", given)
        .withLimits(RemoteStores.LIMITS);
  }

  /// The password and the certificates may have been rotated. No connection is open.
  private void reload() {
    // A restored etcd seems lost: it does not answer until its log reaches the old token's index.
    login = login.withoutToken();
    try {
      ClientConfig settings = readSettings();
      ClientChannels old = channels;
      channels = new ClientChannels(settings);
      tls = settings.tls();
      old.shutDown();
      if (!settings.credentials().password().isEmpty()) {
        login = new Login(settings.credentials().user(), settings.credentials().password());
      }
    } catch (ClientFailure _) {
      // A file may be half written, and what was read before may still lift a fence.
    }
  }

  /// Saves the first copy. It rejects a source that is empty, fenced or too large, or that serves
  /// keys of API v2.
  ///
  /// @param maxBytes 0 for no limit
  /// @return the source's cluster ID
  public long download(Path file, long maxBytes, IntConsumer percent)
      throws StoreFailure, IOException {
    try (SourceConnection source = connect(() -> TIMEOUT, file.resolveSibling(""), 0)) {
      SourceStatus facts = source.facts();
      requireOneCluster(facts.getClusterId());
      Optional<String> v2 = source.v2Obstacle();
      require(v2.isEmpty(), v2.orElse(""));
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
      source.download(file, percent);
      return facts.getClusterId();
    }
  }

  /// Nothing tells yet which cluster is meant, and the first to answer may be a stranger on the old
  /// address of a member.
  private void requireOneCluster(long clusterId) throws StoreFailure {
    Optional<CallFailure> other =
        clients(clusterId).stream()
            .gather(Gatherers.mapConcurrent(Integer.MAX_VALUE, ImportSource::rejection))
            .flatMap(Optional::stream)
            .findAny();
    if (other.isPresent()) {
      throw new StoreFailure(
          Side.SOURCE,
          Kind.UNAVAILABLE,
          "its endpoints lead to cluster %x and to another one: %s"
              .formatted(clusterId, other.get().getMessage()));
    }
  }

  private static Optional<CallFailure> rejection(EndpointClient client) {
    try (client) {
      var _ =
          client.call(
              MaintenanceGrpc.getStatusMethod(),
              StatusRequest.getDefaultInstance(),
              Duration.ofMillis(DIAL_MILLIS));
      return Optional.empty();
    } catch (CallFailure e) {
      return WrongAddressee.of(e.status()).map(_ -> e);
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
    var attempts = new ExecutorCompletionService<SourceConnection>(Thread::startVirtualThread);
    clients(clusterId)
        .forEach(client -> {
          var connection = new SourceConnection(client, timeout, work, tls);
          unused.add(connection);
          var _ = attempts.submit(connection::open);
        });
    var failures = new ArrayList<StoreFailure>();
    SourceConnection chosen = null;
    try {
      for (int left = unused.size(); left > 0; left--) {
        Future<SourceConnection> attempt = attempts.take();
        if (attempt.state() == Future.State.SUCCESS) {
          chosen = attempt.resultNow();
          long found = chosen.status().getHeader().getClusterId();
          if (clusterId == 0 || found == clusterId) {
            chosen.reportVotersTo(this::learn, all -> sizes.largest(all, () -> clients(found)));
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
      reload();
      throw combined(failures);
    }
    return chosen;
  }

  private List<EndpointClient> clients(long clusterId) {
    Addressee cluster = Addressee.cluster(clusterId);
    return endpoints().map(each -> channels.client("endpoint", each, cluster).as(login)).toList();
  }

  private Stream<ClientEndpoint> endpoints() {
    return Stream.concat(given.stream(), advertised.values().stream()).distinct();
  }

  void learn(List<Member> members) {
    voters = members;
    if (lookup.isDone()) {
      lookup = CompletableFuture.runAsync(() -> lookUp(members));
    }
  }

  void lookUp(List<Member> members) {
    given.forEach(this::resolve);
    advertised.keySet().retainAll(members.stream().map(Member::getID).toList());
    for (Member member : members) {
      ClientEndpoint known = advertised.get(member.getID());
      urls(member)
          .filter(url -> url.equals(known) || (mayUse(url) && dial(resolve(url)) == Dial.ACCEPTED))
          .findFirst()
          .ifPresentOrElse(
              url -> advertised.put(member.getID(), url), () -> advertised.remove(member.getID()));
    }
    advertised.values().forEach(this::resolve);
    addresses.keySet().retainAll(endpoints().toList());
  }

  private static Stream<ClientEndpoint> urls(Member member) {
    return member.getClientURLsList().stream().flatMap(url -> ClientEndpoint.parse(url).stream());
  }

  /// Whether each voter advertises a known address that no other does. A count of the endpoints
  /// would include aliases, learners and removed members.
  private boolean knowsAll() {
    var owners = new HashMap<InetSocketAddress, Long>();
    for (Member voter : voters) {
      urls(voter)
          .flatMap(url -> Stream.ofNullable(addresses.get(url)))
          .distinct()
          .forEach(address -> owners.merge(address, voter.getID(), (_, _) -> 0L));
    }
    return !voters.isEmpty() && voters.stream().map(Member::getID).allMatch(owners::containsValue);
  }

  private InetSocketAddress resolve(ClientEndpoint endpoint) {
    return addresses.merge(
        endpoint,
        resolver.apply(endpoint.host(), endpoint.port()),
        (old, now) -> now.isUnresolved() ? old : now);
  }

  /// The password must not travel in plaintext if the given endpoints have TLS.
  boolean mayUse(ClientEndpoint url) {
    return url.secure() == hasTls;
  }

  private static Dial dial(InetSocketAddress address) {
    try (var socket = new Socket()) {
      socket.connect(address, DIAL_MILLIS);
      return Dial.ACCEPTED;
    } catch (ConnectException _) {
      return Dial.REFUSED;
    } catch (IOException _) {
      return Dial.UNREACHABLE;
    }
  }

  /// A Service without ready Pods refuses connections too. So the source has stopped only if this
  /// process has been connected, knows an endpoint for each member, and each of their addresses
  /// refuses. One partition can cut off both the source and its DNS.
  private StoreFailure combined(List<StoreFailure> failures) {
    boolean hasStopped =
        knowsAll()
            && failures.stream().allMatch(each -> each.kind() == Kind.STOPPED)
            && endpoints().allMatch(addresses::containsKey)
            && addresses.values().stream()
                .gather(Gatherers.mapConcurrent(failures.size(), ImportSource::dial))
                .allMatch(Dial.REFUSED::equals);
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
