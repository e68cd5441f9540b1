package io.kvorum.plugin;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A line of the audit log, as the member's `AuditedCall` writes it.
///
/// @param revision 0 if the call has made none, or if that is not known
/// @param endedLease the lease that the call revokes; empty for other calls
/// @param isComplete whether the line names all that the call has changed
/// @param lost the number of lines that the member has dropped before this one
record AuditLine(
    Instant time,
    String user,
    String client,
    String method,
    String result,
    long revision,
    boolean isBranchUnknown,
    List<Write> writes,
    String endedLease,
    boolean isComplete,
    long lost) {

  /// The method of a line about a lease that nobody has renewed.
  static final String EXPIRY = "expiry";

  private static final Pattern MARK = Pattern.compile("\"logger\": ?\"audit\"");
  private static final ObjectMapper JSON = new ObjectMapper();

  /// A change that a call has made, or has asked for.
  sealed interface Write {
    /// A put of one key.
    ///
    /// @param lease empty for none
    /// @param keepsLease whether the key keeps the lease that it has
    record Put(LoggedKey key, String lease, boolean keepsLease) implements Write {}

    /// A deletion of one key or of a range.
    ///
    /// @param end null for a single key
    /// @param deleted the number of deleted keys, if it is known
    record Delete(LoggedKey key, @Nullable LoggedKey end, @Nullable Long deleted)
        implements Write {}
  }

  /// Whether a line of a member's log belongs to the audit log.
  static boolean isAudit(String text) {
    return MARK.matcher(text).find();
  }

  /// Skips a prefix, such as `kubectl logs --prefix` adds. Empty if the line is damaged.
  static Optional<AuditLine> parse(String text) {
    try {
      return Optional.of(of(JSON.readTree(text.substring(Math.max(0, text.indexOf('{'))))));
    } catch (JsonProcessingException | DateTimeParseException | IllegalArgumentException _) {
      return Optional.empty();
    }
  }

  private static AuditLine of(JsonNode line) {
    String method = line.path("method").asText();
    JsonNode request = line.path("request");
    String endedLease =
        method.equals(EXPIRY) || method.endsWith("/LeaseRevoke")
            ? word(line.has("lease") ? line.path("lease") : request.path("ID"))
            : "";
    // A call that was rejected before it became a command has only its request.
    Stream<Write> writes =
        line.has("keys")
            ? line.path("keys").valueStream().map(each -> write(each.path("op").asText(), each))
            : requested(method, request);
    return new AuditLine(
        Instant.parse(line.path("ts").asText()),
        word(line.path("user")),
        word(line.path("client")),
        method,
        line.path("result").asText(),
        line.path("revision").asLong(),
        line.has("branch"),
        writes.toList(),
        endedLease,
        !line.has("omitted") && (!line.has("revision") || line.has("keys") || line.has("lease")),
        line.path("lost").asLong());
  }

  private static Stream<Write> requested(String method, JsonNode request) {
    return switch (method) {
      case "etcdserverpb.KV/Put" -> requestedWrite("put", request);
      case "etcdserverpb.KV/DeleteRange" -> requestedWrite("delete", request);
      case "etcdserverpb.KV/Txn" -> requestedBranches(request);
      default -> Stream.empty();
    };
  }

  private static Stream<Write> requestedBranches(JsonNode txn) {
    return Stream.concat(txn.path("success").valueStream(), txn.path("failure").valueStream())
        .flatMap(each ->
            Stream.of(
                    requestedWrite("put", each.path("request_put")),
                    requestedWrite("delete", each.path("request_delete_range")),
                    requestedBranches(each.path("request_txn")))
                .flatMap(writes -> writes));
  }

  private static Stream<Write> requestedWrite(String operation, JsonNode request) {
    return request.has("key") ? Stream.of(write(operation, request)) : Stream.empty();
  }

  private static Write write(String operation, JsonNode fields) {
    LoggedKey key = LoggedKey.parse(word(fields.path("key")));
    return operation.equals("put")
        ? new Write.Put(key, word(fields.path("lease")), fields.has("ignore_lease"))
        : new Write.Delete(
            key,
            fields.has("range_end") ? LoggedKey.parse(word(fields.path("range_end"))) : null,
            fields.has("deleted") ? fields.path("deleted").asLong() : null);
  }

  /// Escapes, as in a URL, what must not reach a terminal. The member leaves spaces as they are,
  /// and with enough of them a client could make a key wrap into a row that blames another user.
  private static String word(JsonNode field) {
    var word = new StringBuilder();
    for (byte each : field.asText().getBytes(StandardCharsets.UTF_8)) {
      if (each > ' ' && each <= '~') {
        word.append((char) each);
      } else {
        HexFormat.of().toHexDigits(word.append('%'), each);
      }
    }
    return word.toString();
  }

  boolean isDenied() {
    return result.equals("denied");
  }

  /// Whether the call has changed keys, or may have.
  boolean mayHaveEffect() {
    return revision > 0 || result.equals("unknown");
  }
}
