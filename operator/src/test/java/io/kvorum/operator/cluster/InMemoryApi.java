package io.kvorum.operator.cluster;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.Node;
import io.fabric8.kubernetes.api.model.StatusBuilder;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.http.HttpRequest;
import io.fabric8.kubernetes.client.http.HttpResponse;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.javaoperatorsdk.operator.processing.event.ResourceID;
import io.kvorum.crds.StoreUser;
import io.kvorum.operator.kubernetes.KubernetesClients;
import io.kvorum.operator.model.Naming;
import io.kvorum.operator.workarounds.CheckedHttpClient;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// The API server of one namespace, in place of the network below a real client. It is also the
/// operator's caches, which never lag. It answers on the caller's thread, so a run is repeatable.
final class InMemoryApi implements CheckedHttpClient.Check, ClusterCaches {
  private static final KubernetesSerialization JSON = new KubernetesSerialization();
  private static final Map<Class<?>, String> PLURALS = new ConcurrentHashMap<>();
  private static final KubernetesClient UNCONNECTED = KubernetesClients.of(Config.empty());

  private final InstantSource clock;

  /// By `PLURAL/NAME`.
  private final SortedMap<String, ObjectNode> objects = new TreeMap<>();

  /// The objects as a cache has them, by their resource version.
  private final Map<String, HasMetadata> parsed = new HashMap<>();

  private int version;

  /// Sees each request first, and may answer in place of the server.
  Function<HttpRequest, Optional<Answer>> faults = _ -> Optional.empty();

  /// Without a code, the connection breaks.
  record Answer(int code, Object body) {
    static final Answer BROKEN_CONNECTION = new Answer(0, "");

    static Answer failure(int code, String message) {
      return new Answer(
          code,
          new StatusBuilder().withStatus("Failure").withCode(code).withMessage(message).build());
    }
  }

  InMemoryApi(InstantSource clock) {
    this.clock = clock;
  }

  KubernetesClient client() {
    return CheckedHttpClient.wrap(UNCONNECTED, this);
  }

  @Override
  @SuppressWarnings("unchecked") // The client asks for bytes, except for a log.
  public <T> CompletableFuture<HttpResponse<T>> send(
      HttpRequest request, Supplier<CompletableFuture<HttpResponse<T>>> sender) {
    if (request.uri().getPath().endsWith("/log")) {
      return CompletableFuture.failedFuture(new UnsupportedOperationException("there is no log"));
    }
    Answer answer = faults.apply(request).orElseGet(() -> answer(request));
    return answer.equals(Answer.BROKEN_CONNECTION)
        ? CompletableFuture.failedFuture(new SocketException("Connection reset"))
        : CompletableFuture.completedFuture(
            (HttpResponse<T>)
                new Response(
                    request,
                    answer.code(),
                    JSON.asJson(answer.body()).getBytes(StandardCharsets.UTF_8)));
  }

  private Answer answer(HttpRequest request) {
    String[] path = request.uri().getPath().split("/namespaces/default/", 2)[1].split("/", -1);
    String query = Objects.toString(request.uri().getQuery(), "");
    if (request.method().equals("POST")) {
      return query.contains("dryRun") || path[0].equals("events")
          ? new Answer(201, body(request))
          : create(path[0], body(request));
    }
    if (path.length == 1) {
      List<ObjectNode> items = all(path[0]).filter(each -> matches(each, query)).toList();
      return new Answer(200, Map.of("metadata", Map.of(), "items", items));
    }
    String key = path[0] + "/" + path[1];
    ObjectNode there = objects.get(key);
    if (there == null) {
      return query.contains("force=true")
          ? create(path[0], body(request))
          : Answer.failure(404, key + " not found");
    }
    return switch (request.method()) {
      case "GET" -> new Answer(200, there);
      case "DELETE" -> delete(key, there);
      default -> update(key, there, request, path.length > 2);
    };
  }

  private static ObjectNode body(HttpRequest request) {
    return JSON.unmarshal(request.bodyString(), ObjectNode.class);
  }

  private static boolean matches(JsonNode object, String query) {
    JsonNode labels = object.at("/metadata/labels");
    return Stream.of(query.split("&", -1))
        .filter(each -> each.startsWith("labelSelector="))
        .flatMap(each -> Stream.of(each.split("=", 2)[1].split(",", -1)))
        .map(term -> term.split("=", 2))
        .allMatch(term ->
            term.length == 2
                ? labels.path(term[0]).asText().equals(term[1])
                : term[0].startsWith("!") != labels.has(term[0].replace("!", "")));
  }

  private Answer create(String plural, ObjectNode object) {
    String key = plural + "/" + object.at("/metadata/name").asText();
    if (objects.containsKey(key)) {
      return Answer.failure(409, key + " already exists");
    }
    object
        .withObjectProperty("metadata")
        .put("namespace", "default")
        .put("uid", "uid-" + version)
        .put("generation", 1)
        .put("creationTimestamp", clock.instant().toString());
    return store(key, object);
  }

  /// A Pod or a claim is terminating until the platform removes it.
  private Answer delete(String key, ObjectNode there) {
    if (!key.matches("(pods|persistentvolumeclaims)/.*")) {
      objects.remove(key);
      return new Answer(200, there);
    }
    ObjectNode marked = there.deepCopy();
    marked.withObjectProperty("metadata").put("deletionTimestamp", clock.instant().toString());
    return store(key, marked);
  }

  private Answer update(String key, ObjectNode there, HttpRequest request, boolean isStatus) {
    if (request.bodyString().startsWith("[")) {
      return patchMetadata(key, there, JSON.unmarshal(request.bodyString(), JsonNode.class));
    }
    ObjectNode sent = body(request);
    if (Stream.of("/metadata/resourceVersion", "/metadata/uid")
        .anyMatch(
            field -> !sent.at(field).isMissingNode() && !sent.at(field).equals(there.at(field)))) {
      return Answer.failure(409, key + " has been modified");
    }
    if (isStatus) {
      return store(key, there.deepCopy().set("status", sent.get("status")));
    }
    if (request.method().equals("PATCH")) {
      return store(key, merge(there.deepCopy(), sent));
    }
    sent.withObjectProperty("metadata").set("uid", there.at("/metadata/uid"));
    return store(key, sent);
  }

  /// The operator's JSON patches only set whole fields of the metadata.
  private Answer patchMetadata(String key, ObjectNode there, JsonNode operations) {
    ObjectNode patched = there.deepCopy();
    for (JsonNode each : operations) {
      String field = each.path("path").asText().substring("/metadata/".length());
      patched.withObjectProperty("metadata").set(field, each.get("value"));
    }
    return patched.at("/metadata/resourceVersion").equals(there.at("/metadata/resourceVersion"))
        ? store(key, patched)
        : Answer.failure(409, key + " has been modified");
  }

  private static ObjectNode merge(ObjectNode object, JsonNode patch) {
    patch.forEachEntry((name, value) -> {
      if (value.isNull()) {
        object.remove(name);
      } else {
        object.set(name, value.isObject() ? merge(object.withObjectProperty(name), value) : value);
      }
    });
    return object;
  }

  private Answer store(String key, ObjectNode object) {
    ObjectNode before = objects.put(key, object);
    ObjectNode metadata = object.withObjectProperty("metadata");
    metadata.put("resourceVersion", Integer.toString(++version));
    if (before != null && !before.path("spec").equals(object.path("spec"))) {
      metadata.put("generation", before.at("/metadata/generation").asInt() + 1);
    }
    return new Answer(200, object);
  }

  // ---- what the test and the platform do

  void create(Class<? extends HasMetadata> type, String yaml) {
    HasMetadata object = JSON.unmarshal(yaml, type);
    create(plural(type), JSON.convertValue(object, ObjectNode.class));
  }

  void patch(Class<? extends HasMetadata> type, String name, String yaml) {
    String key = plural(type) + "/" + name;
    ObjectNode there = Objects.requireNonNull(objects.get(key));
    store(key, merge(there.deepCopy(), JSON.unmarshal("---\n" + yaml, ObjectNode.class)));
  }

  /// Creates or replaces the object. The caches keep this very instance.
  void put(HasMetadata object) {
    remove(object);
    create(plural(object.getClass()), JSON.convertValue(object, ObjectNode.class));
    parsed.put(Integer.toString(version), object);
  }

  void remove(HasMetadata object) {
    objects.remove(plural(object.getClass()) + "/" + object.getMetadata().getName());
  }

  private static String plural(Class<?> type) {
    return PLURALS.computeIfAbsent(type, HasMetadata::getPlural);
  }

  void deleteAll(Class<? extends HasMetadata> type) {
    String plural = plural(type);
    objects.subMap(plural + "/", plural + "0").clear();
  }

  private Stream<ObjectNode> all(String plural) {
    return List.copyOf(objects.subMap(plural + "/", plural + "0").values()).stream();
  }

  <T extends HasMetadata> List<T> list(Class<T> type) {
    return all(plural(type)).map(each -> parse(each, type)).toList();
  }

  private <T extends HasMetadata> T parse(ObjectNode object, Class<T> type) {
    return type.cast(
        parsed.computeIfAbsent(
            object.get("metadata").get("resourceVersion").asText(),
            _ -> JSON.convertValue(object, type)));
  }

  long generation(String key) {
    return Objects.requireNonNull(objects.get(key)).at("/metadata/generation").asLong();
  }

  /// The objects that have conditions of the operator, by `PLURAL/NAME`.
  Map<String, JsonNode> conditions() {
    var all = new TreeMap<String, JsonNode>();
    objects
        .subMap("store", "storf")
        .forEach((key, object) -> all.put(key, object.at("/status/conditions")));
    return all;
  }

  // ---- the caches

  @Override
  public <T extends HasMetadata> List<T> list(Class<T> type, Naming cluster) {
    return list(type).stream().filter(each -> Informers.isOf(cluster, each)).toList();
  }

  @Override
  public <T extends HasMetadata> Optional<T> get(Class<T> type, String namespace, String name) {
    return Optional.ofNullable(objects.get(plural(type) + "/" + name))
        .map(each -> parse(each, type));
  }

  @Override
  public List<Node> nodes() {
    return List.of();
  }

  @Override
  public List<StoreUser> users(ResourceID cluster) {
    return list(StoreUser.class);
  }

  @Override
  public void wake(ResourceID cluster) {}

  @Override
  public void wrote(HasMetadata object) {}

  @SuppressWarnings("ArrayRecordComponent") // The client's interface has the array.
  private record Response(HttpRequest request, int code, byte[] body)
      implements HttpResponse<byte[]> {
    @Override
    public Optional<HttpResponse<?>> previousResponse() {
      return Optional.empty();
    }

    @Override
    public List<String> headers(String name) {
      return List.of();
    }

    @Override
    public Map<String, List<String>> headers() {
      return Map.of();
    }
  }
}
