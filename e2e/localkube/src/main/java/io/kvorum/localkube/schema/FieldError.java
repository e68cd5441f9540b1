package io.kvorum.localkube.schema;

import com.fasterxml.jackson.databind.JsonNode;

/// A validation error of one field, worded as in Kubernetes.
///
/// @param path the field, such as `spec.containers[0].name`
/// @param kind the type of error
/// @param message the message without the path
public record FieldError(String path, Kind kind, String message) {

  /// The `reason` values of a cause in a Kubernetes Status.
  public enum Kind {
    REQUIRED("FieldValueRequired"),
    INVALID("FieldValueInvalid"),
    NOT_SUPPORTED("FieldValueNotSupported"),
    FORBIDDEN("FieldValueForbidden"),
    DUPLICATE("FieldValueDuplicate"),
    TYPE_INVALID("FieldValueTypeInvalid");

    private final String reason;

    Kind(String reason) {
      this.reason = reason;
    }

    public String reason() {
      return reason;
    }
  }

  public static FieldError required(String path, String detail) {
    return new FieldError(
        path, Kind.REQUIRED, "Required value" + (detail.isEmpty() ? "" : ": " + detail));
  }

  public static FieldError invalid(String path, JsonNode value, String detail) {
    return new FieldError(path, Kind.INVALID, "Invalid value: " + shown(value) + ": " + detail);
  }

  public static FieldError invalid(String path, String value, String detail) {
    return new FieldError(path, Kind.INVALID, "Invalid value: \"" + value + "\": " + detail);
  }

  public static FieldError unsupported(String path, JsonNode value, Iterable<JsonNode> allowed) {
    var list = new StringBuilder();
    for (JsonNode each : allowed) {
      list.append(list.isEmpty() ? "" : ", ").append(each);
    }
    return new FieldError(
        path,
        Kind.NOT_SUPPORTED,
        "Unsupported value: " + shown(value) + ": supported values: " + list);
  }

  public static FieldError forbidden(String path, String detail) {
    return new FieldError(path, Kind.FORBIDDEN, "Forbidden: " + detail);
  }

  public static FieldError duplicate(String path, JsonNode value) {
    return new FieldError(path, Kind.DUPLICATE, "Duplicate value: " + shown(value));
  }

  /// The path and message, as kubectl prints them.
  public String sentence() {
    return path + ": " + message;
  }

  private static String shown(JsonNode value) {
    return value.isObject()
        ? "\"object\""
        : value.isArray() ? "\"array\"" : value.isMissingNode() ? "null" : value.toString();
  }
}
