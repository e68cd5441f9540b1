package io.kvorum.plugin;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Removes values that look like secrets from objects, and then the same values from logs.
final class Redaction {

  static final String HIDDEN = "REDACTED";

  /// Matches the name of a variable, flag or annotation that holds a secret, but not one that holds
  /// the path to a secret.
  private static final Pattern SECRET_NAME =
      Pattern.compile(
          "(?i)(?!.*(file|path|dir|cluster.token)$).*(pass|pwd|secret|token|key|credential|auth|private|dsn).*");

  /// `NAME=VALUE` or `--flag VALUE`.
  private static final Pattern ASSIGNMENT =
      Pattern.compile(
          "(?<name>[\\w.-]+(?==)|(?<![\\w.-])-[\\w.-]+)(?<between>=| +(?!-))"
              + "(?<value>\"[^\"]*\"|'[^']*'|[^\\s\"']+)");

  private static final Pattern URL_PASSWORD = Pattern.compile("://[^/\\s:@]*:(?<value>[^/\\s@]+)@");

  /// Fields that are removed, because they duplicate a spec as text or are only noise.
  private static final List<String> LEFT_OUT =
      List.of(Manifest.LAST_APPLIED, "podSettings", "managedFields");

  /// A shorter value, such as `true`, is not searched for elsewhere.
  private static final int SHORTEST_SECRET = 6;

  private final Set<String> secrets = new HashSet<>();

  /// Redacts the secrets in the tree, and remembers them for `scrub`.
  void hide(JsonNode tree) {
    if (tree instanceof ObjectNode object) {
      object.remove(LEFT_OUT);
      if (object.path("value").isTextual()
          && isSecret(object.path("name").asText(), object.path("value").asText())) {
        object.put("value", hidden(object.path("value").asText()));
      }
      if (object.get("annotations") instanceof ObjectNode annotations) {
        annotations.properties().stream()
            .filter(each -> isSecret(each.getKey(), each.getValue().asText()))
            .forEach(each -> each.setValue(TextNode.valueOf(hidden(each.getValue().asText()))));
      }
      object.properties().forEach(field -> field.setValue(withoutSecrets(field.getValue())));
    } else if (tree instanceof ArrayNode list) {
      for (int at = 0; at < list.size(); at++) {
        String before = list.path(at - 1).asText();
        boolean isValueOfFlag =
            before.matches("-[\\w.-]+") && isSecret(before, list.get(at).asText());
        list.set(
            at,
            isValueOfFlag && !list.get(at).asText().startsWith("-")
                ? TextNode.valueOf(hidden(list.get(at).asText()))
                : withoutSecrets(list.get(at)));
      }
    }
  }

  private JsonNode withoutSecrets(JsonNode value) {
    hide(value);
    return value.isTextual() ? TextNode.valueOf(withoutSecrets(value.asText())) : value;
  }

  private String withoutSecrets(String text) {
    String rest =
        ASSIGNMENT
            .matcher(text)
            .replaceAll(found -> Matcher.quoteReplacement(withoutSecrets(found)));
    return URL_PASSWORD
        .matcher(rest)
        .replaceAll(found -> "://" + hidden(found.group("value")) + "@");
  }

  /// A value that is not secret may itself contain assignments.
  private String withoutSecrets(MatchResult assignment) {
    String name = assignment.group("name");
    String value = assignment.group("value");
    boolean hides = isSecret(name, value) && !value.matches("true|false");
    return name + assignment.group("between") + (hides ? hidden(value) : withoutSecrets(value));
  }

  /// Redacts the secrets that were found in objects, and anything else that looks like a secret.
  String scrub(String text) {
    String rest = withoutSecrets(text);
    for (String secret :
        secrets.stream().sorted(Comparator.comparingInt(String::length).reversed()).toList()) {
      rest = rest.replace(secret, HIDDEN);
    }
    return rest;
  }

  /// etcdctl takes a user as `NAME:PASSWORD`.
  private static boolean isSecret(String name, String value) {
    return SECRET_NAME.matcher(name).matches()
        || (name.matches("(?i).*user|-u") && value.contains(":"));
  }

  private String hidden(String secret) {
    if (secret.length() >= SHORTEST_SECRET) {
      secrets.add(secret);
    }
    return HIDDEN;
  }
}
