package io.kvorum.console;

import com.fasterxml.jackson.databind.JsonNode;
import io.kvorum.node.client.cluster.Client;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.client.identity.FollowedCluster;
import io.kvorum.node.net.limits.CpuLimit;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/// The calls of the page. Each is made as the session's user, and the store decides on it.
final class ConsoleApi {
  /// A member's address is looked up again after this time.
  private static final Duration ADDRESS_LIFE = Duration.ofSeconds(3);

  /// Calls in flight end before their old connections are closed.
  private static final long GRACE_SECONDS = 60;

  /// A login may be the first call, whose TLS handshake takes seconds with little CPU.
  private static final Duration LOGIN_TIMEOUT = CpuLimit.OF_PROCESS.stretch(Duration.ofSeconds(20));

  private record Connected(Fleet.Address address, Client client, MemberSurvey survey, Instant at) {}

  private final ConsoleConfig config;
  private final Fleet fleet;
  private final Map<String, Connected> connected = new ConcurrentHashMap<>();

  /// Only one scan runs at a time, whoever asks.
  private final Semaphore scanning = new Semaphore(1, true);

  ConsoleApi(ConsoleConfig config, Fleet fleet) {
    this.config = config;
    this.fleet = fleet;
  }

  Object answer(String name, ConsoleCall call) throws ClientFailure, IOException {
    if (config.readOnly() && Set.of("perform", "save", "bulkEdit", "revoke").contains(name)) {
      throw new Rejection(Rejection.Kind.READ_ONLY, "");
    }
    return switch (name) {
      case "session" -> Map.of("operated", fleet.isOperated(), "readOnly", config.readOnly());
      case "clusters" -> fleet.clusters();
      case "cluster" -> fleet.describe(call.cluster());
      case "plan" -> fleet.plan(call.cluster(), call.body());
      case "perform" -> {
        Object made = fleet.perform(call.cluster(), call.body());
        call.audit(call.text("action"), fleet.caller(), Map.of("result", made));
        yield made;
      }
      default -> answerFromStore(name, call);
    };
  }

  private Object answerFromStore(String name, ConsoleCall call) throws ClientFailure, IOException {
    Connected store = connect(call.cluster());
    Client login = call.session().logins.get(call.cluster());
    if (login == null && config.storeLogin()) {
      throw new Rejection(Rejection.Kind.LOGIN_NEEDED, "");
    }
    Client client = store.client().as(login == null ? store.client() : login);
    if (name.equals("members")) {
      return store.survey().of(client);
    }
    var keys = VisibleKeys.of(client, store.address().client().tls());
    return switch (name) {
      case "store" -> new RevisionTimes(keys).overview();
      case "times" ->
          new RevisionTimes(keys)
              .of(call.body().path("revisions").valueStream().map(JsonNode::asLong).toList());
      case "revisionAt" -> new RevisionTimes(keys).revisionAt(call.number("time"));
      case "children" -> new FolderListing(keys, call).children();
      case "key" -> new KeyVersions(keys, call).read(config.hidden());
      case "versions" -> new KeyVersions(keys, call).versions();
      case "save" -> new KeyVersions(keys, call).save();
      case "leases" -> new LeaseListing(client, call).list();
      case "lease" -> new LeaseListing(client, call).read();
      case "revoke" -> new LeaseListing(client, call).revoke();
      case "usage", "changes", "bulkEdit" -> scan(name, keys, call);
      default -> throw new Rejection(Rejection.Kind.BAD_REQUEST, "there is no call " + name);
    };
  }

  private Object scan(String name, VisibleKeys keys, ConsoleCall call)
      throws ClientFailure, IOException {
    scanning.acquireUninterruptibly();
    try {
      return switch (name) {
        case "usage" -> new FolderListing(keys, call).usage();
        case "changes" -> new KeyChanges(keys, call).list();
        default -> new KeyChanges(keys, call).bulkEdit();
      };
    } finally {
      scanning.release();
    }
  }

  Client logIn(ConsoleCall call) throws ClientFailure, IOException {
    return connect(call.cluster())
        .client()
        .within(LOGIN_TIMEOUT)
        .as(call.text("user"), call.text("password"));
  }

  /// While Kubernetes is unreachable, the members are expected where they were.
  private Connected connect(String cluster) throws ClientFailure, IOException {
    String id = fleet.isOperated() ? cluster : "";
    Connected old = connected.get(id);
    if (old != null
        && Duration.between(old.at(), Instant.now()).abs().compareTo(ADDRESS_LIFE) < 0) {
      return old;
    }
    Fleet.Address address;
    try {
      address = fleet.address(id);
    } catch (Rejection e) {
      if (old == null || e.kind != Rejection.Kind.KUBERNETES) {
        throw e;
      }
      address = old.address();
    }
    Connected fresh;
    if (old != null && old.address().equals(address)) {
      fresh = new Connected(address, old.client(), old.survey(), Instant.now());
    } else {
      Client client =
          Client.open(
              address.client(),
              address.client().credentials().login(),
              FollowedCluster.inTurn(address.client().endpoints()),
              _ -> {});
      fresh =
          new Connected(
              address, client, new MemberSurvey(address, !fleet.isOperated()), Instant.now());
    }
    Connected replaced = connected.put(id, fresh);
    if (replaced != null && !replaced.client().equals(fresh.client())) {
      CompletableFuture.delayedExecutor(GRACE_SECONDS, TimeUnit.SECONDS)
          .execute(replaced.client()::shutDown);
    }
    return fresh;
  }
}
