package io.kvorum.localkube.apiserver;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.localkube.api.ApiException;
import io.kvorum.localkube.api.ResourceApi;
import io.kvorum.localkube.api.ResourceType;
import io.kvorum.localkube.auth.Authorizer;
import io.kvorum.localkube.auth.Authorizer.Attributes;
import io.kvorum.localkube.auth.BearerTokens;
import io.kvorum.localkube.auth.UserInfo;
import io.kvorum.localkube.http.HttpRequest;
import io.kvorum.localkube.http.HttpResponder;
import io.kvorum.localkube.http.HttpServer;
import io.kvorum.localkube.json.Json;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Serves the Kubernetes API over HTTPS. Authenticates and authorizes each request, and routes it
/// to a handler.
public final class ApiServer implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(ApiServer.class);

  private static final Set<String> HEALTH = Set.of("healthz", "livez", "readyz");

  private static final List<String> INDEX =
      List.of("/api", "/apis", "/healthz", "/livez", "/openapi/v2", "/openapi/v3", "/version");
  private static final String OPENAPI_V2_PROTO =
      "application/com.github.proto-openapi.spec.v2.v1.0+protobuf";

  private final ResourceApi api;
  private final Authorizer authorizer;
  private final BearerTokens tokens;
  private final ApiDiscovery discovery;
  private final OpenApi openApi;
  private final ResourceHandler objects;
  private final SubresourceHandler parts;
  private final ReviewHandler reviews;
  private final HttpServer server;

  /// @param port 0 picks a free one
  public ApiServer(
      ResourceApi api,
      Authorizer authorizer,
      BearerTokens tokens,
      PodLogs logs,
      ServingCertificate certificate,
      int port)
      throws IOException {
    this.api = api;
    this.authorizer = authorizer;
    this.tokens = tokens;
    this.discovery = new ApiDiscovery(api.catalogue());
    this.openApi = new OpenApi(api.catalogue());
    this.objects = new ResourceHandler(api);
    this.parts = new SubresourceHandler(api, tokens, logs, objects);
    this.reviews = new ReviewHandler(authorizer, tokens);
    InetAddress loopback = InetAddress.ofLiteral("127.0.0.1");
    this.server = new HttpServer(certificate.context(), loopback, port, this::handle);
  }

  public int port() {
    return server.port();
  }

  @Override
  public void close() {
    server.close();
  }

  private void handle(HttpRequest request, HttpResponder exchange)
      throws IOException, InterruptedException {
    try {
      dispatch(request, exchange);
    } catch (ApiException e) {
      if (exchange.answered()) {
        throw new IOException("the stream failed: " + e.getMessage(), e);
      }
      if (e.code() == 401) {
        exchange.header("WWW-Authenticate", "Bearer");
      }
      ResponseFormat.json(exchange, e.code(), e.status());
    } catch (RuntimeException e) {
      LOG.error("request {} {} failed", request.method(), request.path(), e);
      if (exchange.answered()) {
        throw new IOException("the stream failed: " + e, e);
      }
      ApiException told = ApiException.internal(e.toString());
      ResponseFormat.json(exchange, told.code(), told.status());
    }
  }

  private void dispatch(HttpRequest request, HttpResponder exchange)
      throws IOException, InterruptedException {
    List<String> path = request.segments();
    if (!path.isEmpty() && HEALTH.contains(path.getFirst())) {
      exchange.respond(200, "text/plain", "ok".getBytes(StandardCharsets.UTF_8));
      return;
    }
    UserInfo user = impersonated(request, authenticate(request));
    if (isResource(path)) {
      resource(call(request, exchange, user, path));
    } else {
      allow(user, Attributes.ofPath(Json.lower(request.method()), request.path()));
      document(request, exchange, path);
    }
  }

  private UserInfo authenticate(HttpRequest request) {
    String header = request.header("authorization");
    if (!header.regionMatches(true, 0, "Bearer ", 0, 7)) {
      throw ApiException.unauthorized();
    }
    return tokens.authenticate(header.substring(7).strip()).orElseThrow(ApiException::unauthorized);
  }

  /// Implements `kubectl --as`. Only the administrator may impersonate other users.
  private static UserInfo impersonated(HttpRequest request, UserInfo user) {
    String wanted = request.header("impersonate-user");
    if (wanted.isEmpty()) {
      return user;
    }
    if (!user.groups().contains("system:masters")) {
      throw ApiException.forbiddenPath("User \"" + user.name() + "\" cannot impersonate");
    }
    var groups = new ArrayList<>(List.of("system:authenticated"));
    if (wanted.startsWith("system:serviceaccount:")) {
      groups.add("system:serviceaccounts");
      groups.add("system:serviceaccounts:" + wanted.split(":", 4)[2]);
    }
    String asked = request.header("impersonate-group");
    if (!asked.isEmpty()) {
      groups.addAll(List.of(asked.split(",", -1)));
    }
    return new UserInfo(wanted, groups);
  }

  private static boolean isResource(List<String> path) {
    return (path.size() > 2 && path.getFirst().equals("api"))
        || (path.size() > 3 && path.getFirst().equals("apis"));
  }

  private ResourceRequest call(
      HttpRequest request, HttpResponder exchange, UserInfo user, List<String> path) {
    boolean core = path.getFirst().equals("api");
    String group = core ? "" : path.get(1);
    String version = path.get(core ? 1 : 2);
    List<String> rest = path.subList(core ? 2 : 3, path.size());
    String namespace = "";
    if (rest.size() > 2 && rest.getFirst().equals("namespaces")) {
      Optional<ResourceType> inside = api.catalogue().find(group, version, rest.get(2));
      if (inside.isPresent()) {
        namespace = rest.get(1);
        rest = rest.subList(2, rest.size());
      }
    }
    ResourceType type =
        api.catalogue().find(group, version, rest.getFirst()).orElseThrow(ApiException::noSuchPath);
    String name = rest.size() > 1 ? rest.get(1) : "";
    if (rest.size() > 3 || (type.namespaced() && namespace.isEmpty() && !name.isEmpty())) {
      throw ApiException.noSuchPath();
    }
    String part = rest.size() > 2 ? rest.get(2) : "";
    return new ResourceRequest(request, exchange, user, type, namespace, name, part);
  }

  private void resource(ResourceRequest call) throws IOException, InterruptedException {
    allow(call, call.verb());
    if (createsByApply(call)) {
      allow(call, "create");
    }
    if (ReviewHandler.answers(call)) {
      call.respond(201, reviews.answer(call));
    } else if (call.subresource().isEmpty()) {
      objects.handle(call);
    } else {
      parts.handle(call);
    }
  }

  private boolean createsByApply(ResourceRequest call) {
    return call.request().header("content-type").startsWith("application/apply-patch")
        && call.subresource().isEmpty()
        && api.find(call.target("")).isEmpty();
  }

  private void allow(ResourceRequest call, String verb) {
    UserInfo user = call.user();
    var wanted =
        new Attributes(
            verb,
            call.type().group(),
            call.type().plural(),
            call.subresource(),
            call.namespace(),
            call.name(),
            "");
    if (!authorizer.admits(user, wanted)) {

      String where =
          wanted.namespace().isEmpty()
              ? " at the cluster scope"
              : " in the namespace \"" + wanted.namespace() + "\"";
      throw ApiException.forbidden(
          call.type(),
          call.name(),
          "User \"%s\" cannot %s resource \"%s\" in API group \"%s\"%s"
              .formatted(user.name(), verb, wanted.fullResource(), wanted.group(), where));
    }
  }

  private void allow(UserInfo user, Attributes wanted) {
    if (!authorizer.allows(user, wanted)) {
      throw ApiException.forbiddenPath(
          "User \"%s\" cannot %s path \"%s\"".formatted(user.name(), wanted.verb(), wanted.path()));
    }
  }

  private void document(HttpRequest request, HttpResponder exchange, List<String> path)
      throws IOException {
    if (!request.method().equals("GET") && !request.method().equals("HEAD")) {
      throw ApiException.methodNotAllowed();
    }
    String first = path.isEmpty() ? "" : path.getFirst();
    switch (first) {
      case "" -> ResponseFormat.json(exchange, 200, index());
      case "version" -> ResponseFormat.json(exchange, 200, discovery.version());
      case "openapi" -> openApi(request, exchange, path);
      case "api", "apis" -> discovery(request, exchange, path);
      default -> throw ApiException.noSuchPath();
    }
  }

  private static ObjectNode index() {
    return Json.object().set("paths", Json.strings(INDEX));
  }

  private void discovery(HttpRequest request, HttpResponder exchange, List<String> path)
      throws IOException {
    boolean core = path.getFirst().equals("api");
    String accept = request.header("accept");
    if (path.size() == 1 && accept.contains("as=APIGroupDiscoveryList")) {
      String version = accept.contains("v=v2;") || accept.contains("v=v2,") ? "v2" : "v2beta1";
      String type =
          "application/json;g=apidiscovery.k8s.io;v=" + version + ";as=APIGroupDiscoveryList";
      byte[] body = discovery.aggregated(core, version).toString().getBytes(StandardCharsets.UTF_8);
      exchange.respond(200, type, body);
      return;
    }
    ObjectNode answer =
        switch (path.size()) {
          case 1 -> core ? discovery.coreVersions("127.0.0.1:" + port()) : discovery.groups();
          case 2 -> core ? served("", path.get(1)) : known(path.get(1));
          default -> served(path.get(1), path.get(2));
        };
    ResponseFormat.json(exchange, 200, answer);
  }

  private ObjectNode known(String group) {
    if (!api.catalogue().groups().contains(group)) {
      throw ApiException.noSuchPath();
    }
    return discovery.group(group);
  }

  private ObjectNode served(String group, String version) {
    if (api.catalogue().in(group, version).isEmpty()) {
      throw ApiException.noSuchPath();
    }
    return discovery.resources(group, version);
  }

  private void openApi(HttpRequest request, HttpResponder exchange, List<String> path)
      throws IOException {
    String which = path.size() > 1 ? path.get(1) : "";
    if (which.equals("v2")) {
      ObjectNode document = openApi.version2();
      if (request.header("accept").contains("protobuf")) {
        exchange.respond(200, OPENAPI_V2_PROTO, OpenApiProto.document(document));
      } else {
        ResponseFormat.json(exchange, 200, document);
      }
    } else if (which.equals("v3") && path.size() == 2) {
      ResponseFormat.json(exchange, 200, openApi.version3Index());
    } else {
      String group = String.join("/", path.subList(Math.min(2, path.size()), path.size()));
      if (!which.equals("v3") || !openApi.hasGroup(group)) {
        throw ApiException.noSuchPath();
      }
      ResponseFormat.json(exchange, 200, openApi.version3(group));
    }
  }
}
