package io.kvorum.localkube.auth;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.localkube.json.Json;
import io.kvorum.localkube.store.ObjectKey;
import io.kvorum.localkube.store.ObjectStore;
import io.kvorum.localkube.store.VersionedObject;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/// Authorizes requests by the RBAC roles and bindings in the store.
public final class Authorizer {

  private static final String RBAC = ".rbac.authorization.k8s.io";

  /// Every authenticated user may use discovery and review their own permissions.
  private static final JsonNode AUTHENTICATED_RULES =
      Json.parse(
          """
          [{"verbs": ["create"], "apiGroups": ["authorization.k8s.io", "authentication.k8s.io"],
            "resources": ["selfsubjectaccessreviews", "selfsubjectrulesreviews",
              "selfsubjectreviews"]},
           {"verbs": ["get"], "nonResourceURLs": ["/api", "/api/*", "/apis", "/apis/*", "/healthz",
              "/livez", "/openapi", "/openapi/*", "/readyz", "/version", "/version/"]}]
          """);

  /// The action to authorize.
  ///
  /// @param path the path of a request for a non-resource URL, or ""
  public record Attributes(
      String verb,
      String group,
      String resource,
      String subresource,
      String namespace,
      String name,
      String path) {

    public static Attributes ofPath(String verb, String path) {
      return new Attributes(verb, "", "", "", "", "", path);
    }

    /// The resource with its subresource, such as `pods/log`.
    public String fullResource() {
      return subresource.isEmpty() ? resource : resource + "/" + subresource;
    }
  }

  private final ObjectStore store;
  private final Path accessLog;
  private final Set<String> logged = new HashSet<>();

  /// @param accessLog gets one line for each distinct permission that a service account requests
  public Authorizer(ObjectStore store, Path accessLog) {
    this.store = store;
    this.accessLog = accessLog;
  }

  /// Like `allows`, but also writes the access log.
  public boolean admits(UserInfo user, Attributes wanted) {
    if (user.name().startsWith("system:serviceaccount:")) {
      log(
          "%s %s %s:%s\n"
              .formatted(user.name(), wanted.verb(), wanted.group(), wanted.fullResource()));
    }
    return allows(user, wanted);
  }

  private synchronized void log(String line) {
    try {
      if (logged.add(line)) {
        Files.writeString(accessLog, line, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
      }
    } catch (IOException e) {
      throw new UncheckedIOException("cannot write " + accessLog, e);
    }
  }

  public boolean allows(UserInfo user, Attributes wanted) {
    if (user.groups().contains("system:masters")) {
      return true;
    }
    return rules(user, wanted.namespace()).stream().anyMatch(rule -> grants(rule, wanted));
  }

  /// All rules that apply to a user in a namespace, or cluster-wide for "".
  public List<JsonNode> rules(UserInfo user, String namespace) {
    var rules = new ArrayList<JsonNode>();
    if (user.groups().contains("system:authenticated")) {
      AUTHENTICATED_RULES.forEach(rules::add);
    }
    for (VersionedObject binding : store.list("clusterrolebindings" + RBAC, "").items()) {
      if (names(binding.object(), user, "")) {
        rules.addAll(role(binding.object(), ""));
      }
    }
    if (!namespace.isEmpty()) {
      for (VersionedObject binding : store.list("rolebindings" + RBAC, namespace).items()) {
        if (names(binding.object(), user, namespace)) {
          rules.addAll(role(binding.object(), namespace));
        }
      }
    }
    return rules;
  }

  private static boolean names(ObjectNode binding, UserInfo user, String namespace) {
    for (JsonNode subject : Json.items(binding, "subjects")) {
      String name = Json.text(subject, "name");
      boolean named =
          switch (Json.text(subject, "kind")) {
            case "User" -> user.name().equals(name);
            case "Group" -> user.groups().contains(name);
            case "ServiceAccount" -> {
              String stated = Json.text(subject, "namespace");
              String home = stated.isEmpty() ? namespace : stated;
              yield user.name().equals("system:serviceaccount:" + home + ":" + name);
            }
            default -> false;
          };
      if (named) {
        return true;
      }
    }
    return false;
  }

  private List<JsonNode> role(ObjectNode binding, String namespace) {
    String name = Json.text(binding, "roleRef", "name");
    boolean cluster = Json.text(binding, "roleRef", "kind").equals("ClusterRole");
    ObjectKey key =
        cluster
            ? new ObjectKey("clusterroles" + RBAC, "", name)
            : new ObjectKey("roles" + RBAC, namespace, name);
    return store.get(key).map(role -> Json.items(role.object(), "rules")).orElse(List.of());
  }

  private static boolean grants(JsonNode rule, Attributes wanted) {
    if (!any(Json.texts(rule, "verbs"), wanted.verb())) {
      return false;
    }
    if (!wanted.path().isEmpty()) {
      return Json.texts(rule, "nonResourceURLs").stream()
          .anyMatch(url -> matchesPath(url, wanted.path()));
    }
    List<String> names = Json.texts(rule, "resourceNames");
    return any(Json.texts(rule, "apiGroups"), wanted.group())
        && resource(Json.texts(rule, "resources"), wanted)
        && (names.isEmpty() || names.contains(wanted.name()));
  }

  private static boolean any(List<String> list, String wanted) {
    return list.contains("*") || list.contains(wanted);
  }

  private static boolean resource(List<String> resources, Attributes wanted) {
    return any(resources, wanted.fullResource())
        || (!wanted.subresource().isEmpty() && resources.contains("*/" + wanted.subresource()));
  }

  private static boolean matchesPath(String pattern, String path) {
    return pattern.endsWith("*")
        ? path.startsWith(pattern.substring(0, pattern.length() - 1))
        : path.equals(pattern);
  }
}
