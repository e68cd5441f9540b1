package io.kvorum.node.server.http.v2;

import io.kvorum.node.core.health.Need;
import io.kvorum.node.core.replica.MemberRecord;
import io.kvorum.node.net.json.JsonObjects;
import io.kvorum.node.server.api.Backend;
import io.kvorum.node.server.api.ClusterService;
import io.kvorum.node.server.api.admission.WriteAdmission;
import io.kvorum.node.server.api.audit.AuditLog;
import io.kvorum.node.server.pipeline.LatestView;
import io.kvorum.node.server.pipeline.Proposer;
import io.kvorum.node.server.pipeline.StateObserver;
import io.kvorum.node.server.status.RaftStatus;
import io.kvorum.node.transport.http.HttpAnswer;
import io.kvorum.node.transport.http.HttpCall;
import io.kvorum.node.transport.http.HttpHandler;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// A member's v2 API: keys, members, machines and statistics under `/v2/`.
///
/// While auth is enabled, keys, members and machines are unavailable, because the v2 API has no v3
/// users.
public final class V2Api implements HttpHandler {

  private static final String CLUSTER_ID = "x-etcd-cluster-id";
  private static final String KEYS = "/v2/keys";
  private static final String MEMBERS = "/v2/members";
  private static final String MACHINES = "/v2/machines";
  private static final String MEMBER_METHODS = "GET,POST,DELETE,PUT";
  private static final String KEY_METHODS = "HEAD,GET,PUT,POST,DELETE";

  /// Percent-encoding can triple the size of a value.
  private static final int FORM_FACTOR = 3;

  private static final int FORM_OVERHEAD = 64 * 1024;

  /// Go's limit, and so etcd's.
  private static final int MAX_FORM_BYTES = 10 << 20;

  /// Enough for the most and longest peer URLs. Parsed JSON can take forty times its length.
  private static final int MAX_MEMBER_BYTES = 32 << 10;

  private final RaftStatus raft;
  private final LatestView views;
  private final ClusterService members;
  private final V2Watches watches;
  private final V2Counters counts = new V2Counters();
  private final V2KeysHandler.Parts keys;
  private final V2Stats stats;

  /// @param serves whether the member takes a request with this need
  /// @param name this member's name
  /// @param nanosNow nanoseconds since the epoch
  public V2Api(
      RaftStatus raft,
      LatestView views,
      Backend backend,
      WriteAdmission admission,
      ClusterService members,
      Predicate<Need> serves,
      String name,
      int maxRequestBytes,
      LongSupplier nanosNow) {
    this.raft = raft;
    this.views = views;
    this.members = members;
    watches = new V2Watches(views, counts);
    int maxBodyBytes =
        (int)
            Math.min(
                (long) FORM_FACTOR * maxRequestBytes + FORM_OVERHEAD,
                Math.min(MAX_FORM_BYTES, backend.memory().machine().requests().aloneBytes()));

    keys =
        new V2KeysHandler.Parts(
            backend, raft, admission, serves, watches, counts, nanosNow, maxBodyBytes);
    stats = new V2Stats(raft, backend.counters(), name, nanosNow);
  }

  /// The observer that feeds v2 watches.
  public StateObserver observer() {
    return watches;
  }

  /// Returns the Raft loop's task that expires keys and samples the leader. It runs even if the v2
  /// API is disabled here, because any leader must expire the keys that other members wrote.
  public Runnable periodicTask(Proposer proposer) {
    var expiry = new V2Expiry(raft, views, proposer, keys.nanosNow());
    return () -> {
      expiry.poll();
      stats.poll();
    };
  }

  /// Whether a path belongs to the v2 API.
  public static boolean isUnder(String path) {
    return path.startsWith("/v2/");
  }

  @Override
  public @Nullable HandlerFactory handlerFactory(HttpCall call) {
    if (isMisdirected(call)) {
      return null;
    }
    String path = call.path();
    boolean changes =
        switch (call.method()) {
          case "POST", "PUT", "DELETE" -> true;
          default -> false;
        };
    boolean reads = call.method().equals("GET") || call.method().equals("HEAD");
    if (isAt(path, KEYS) && (changes || reads)) {
      String key = path.equals(KEYS) ? "/" : withoutSlash(path.substring(KEYS.length()));
      return reply -> {
        var talk = new V2KeysHandler(keys, call, key, reply);
        talk.read();
        return talk;
      };
    }
    if (!isAt(path, MEMBERS) || !changes || views.accounts().enabled()) {
      return null;
    }
    return reply -> {
      var talk = new V2MembersHandler(keys, members, call, idIn(path), reply, MAX_MEMBER_BYTES);
      talk.read();
      return talk;
    };
  }

  private static boolean isAt(String path, String page) {
    return path.equals(page) || path.startsWith(page + "/");
  }

  /// Returns the part of the path after `/v2/members/`.
  private static String idIn(String path) {
    return path.length() <= MEMBERS.length() + 1 ? "" : path.substring(MEMBERS.length() + 1);
  }

  private static String withoutSlash(String path) {
    return path.length() > 1 && path.endsWith("/") ? path.substring(0, path.length() - 1) : path;
  }

  @Override
  public CompletableFuture<HttpAnswer> answer(HttpCall call) {
    return CompletableFuture.completedFuture(page(call));
  }

  /// The v2 proxy names its cluster, because a member's name may still lead to another one.
  private boolean isMisdirected(HttpCall call) {
    String meant = call.header(CLUSTER_ID);
    return !meant.isEmpty() && !meant.equals(V2Stats.id(raft.clusterId()));
  }

  private HttpAnswer page(HttpCall call) {
    if (isMisdirected(call)) {
      return V2MembersHandler.message(421, "this member belongs to another cluster")
          .with(List.of(clusterId(raft)));
    }
    String path = call.path();
    if (isAt(path, KEYS)) {
      return HttpAnswer.methodNotAllowed(KEY_METHODS);
    }
    if ((isAt(path, MEMBERS) || path.equals(MACHINES)) && views.accounts().enabled()) {
      AuditLog.denied(keys.backend().audit(), call);
      return V2MembersHandler.message(401, V2Error.NO_USERS);
    }
    if (isAt(path, MEMBERS)) {
      return members(call, path);
    }
    return switch (path) {
      case MACHINES ->
          call.method().equals("GET") || call.method().equals("HEAD")
              ? HttpAnswer.ok(HttpAnswer.TEXT, machines())
              : HttpAnswer.methodNotAllowed("GET,HEAD");
      case "/v2/stats/store" -> onlyGet(call, json(200, counts.json()));
      case "/v2/stats/self" -> onlyGet(call, json(200, stats.self()));
      case "/v2/stats/leader" ->
          onlyGet(
              call,
              stats.leads()
                  ? json(200, stats.followers())
                  : V2MembersHandler.message(403, "not current leader"));
      default -> HttpAnswer.notFound();
    };
  }

  private static HttpAnswer onlyGet(HttpCall call, HttpAnswer answer) {
    return call.method().equals("GET") ? answer : HttpAnswer.methodNotAllowed("GET");
  }

  private static HttpAnswer json(int status, String body) {
    return HttpAnswer.of(status, HttpAnswer.JSON, body);
  }

  private HttpAnswer members(HttpCall call, String path) {
    if (!call.method().equals("GET")) {
      return HttpAnswer.methodNotAllowed(MEMBER_METHODS);
    }
    Collection<MemberRecord> all = raft.cluster().members().values();
    String which = path.substring(MEMBERS.length());
    HttpAnswer answer =
        switch (which) {
          case "", "/" -> json(200, listOf(all));
          case "/leader" ->
              all.stream()
                  .filter(member -> member.id().value() == raft.leaderId())
                  .findFirst()
                  .map(leader -> json(200, JsonObjects.writeLine(fields(leader))))
                  .orElseGet(() -> V2MembersHandler.message(503, "During election"));
          default -> V2MembersHandler.message(404, "Not found");
        };
    return answer.with(List.of(clusterId(raft)));
  }

  private static String listOf(Collection<MemberRecord> members) {
    return JsonObjects.writeLine(json -> {
      json.writeArrayFieldStart("members");
      for (MemberRecord member : members) {
        json.writeStartObject();
        fields(member).write(json);
        json.writeEndObject();
      }
      json.writeEndArray();
    });
  }

  private static JsonObjects.Fields fields(MemberRecord member) {
    return V2MembersHandler.fields(
        member.id().value(),
        member.attributes().name(),
        member.peerUrls(),
        member.attributes().clientUrls());
  }

  private String machines() {
    return raft.cluster().members().values().stream()
        .flatMap(member -> member.attributes().clientUrls().stream())
        .sorted()
        .collect(Collectors.joining(", "));
  }

  static Map.Entry<String, String> clusterId(RaftStatus raft) {
    return Map.entry(CLUSTER_ID, V2Stats.id(raft.clusterId()));
  }
}
