package io.kvorum.node.server.api.audit;

import com.fasterxml.jackson.core.JsonGenerator;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.kv.model.Operation;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.model.RangeQuery;
import io.kvorum.node.core.kv.model.StandbyCommand;
import io.kvorum.node.net.json.JsonObjects;
import io.kvorum.node.net.json.JsonObjects.Fields;
import java.io.IOException;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Writes the JSON fields of an audit line that say what a call was about.
///
/// It reads only what it names, so no value or secret gets in, not even from a new field. The
/// limits keep a line below 16 KiB, where container runtimes split lines.
final class AuditSubject {
  private static final int MAX_TEXT_BYTES = 512;
  private static final int MAX_LENGTH = 8 << 10;
  private static final HexFormat HEX = HexFormat.of();

  /// The fields of requests that a line may have.
  private static final Pattern SHOWN =
      Pattern.compile(
          "name|user|role|owner|perm|permType|tenant|prefix|quota_bytes|key|range_end|lease|leader"
              + "|compare|success|failure|request_(range|put|delete_range|txn)|create_request"
              + "|(member|target)?ID|peerURLs|isLearner|action|alarm|archive|(first_)?revision");

  private final JsonGenerator json;

  /// Where the value begins whose length is limited.
  private final int start;

  private long omitted;

  private AuditSubject(JsonGenerator json, String field) throws IOException {
    json.writeFieldName(field);
    this.json = json;
    this.start = JsonObjects.length(json) + 1; // The generator has yet to write the colon.
  }

  static Fields of(Message request) {
    return json -> {
      var subject = new AuditSubject(json, "request");
      subject.write("", request);
      subject.writeOmitted();
    };
  }

  /// Describes a change of keys or leases.
  ///
  /// @param outcome null if the command was not applied, or may not have been
  /// @param request describes any other command
  static Fields of(Command command, @Nullable Outcome outcome, Fields request) {
    return json -> {
      Outcome.Success change =
          outcome instanceof Outcome.Success done && hasMadeRevision(command, done) ? done : null;
      if (change != null) {
        json.writeNumberField("revision", change.revision());
      }
      switch (command) {
        case Operation operation -> writeKeys(json, operation, outcome);
        case Command.LeaseGrant grant -> writeLease(json, grant.id());
        case Command.LeaseRevoke revoke -> writeLease(json, revoke.id());
        case Command _ when change != null -> {}
        case Command _ -> request.write(json);
      }
    };
  }

  /// A call that changes no key is answered with the revision of another.
  private static boolean hasMadeRevision(Command command, Outcome.Success done) {
    return switch (done) {
      case Outcome.OperationSuccess op -> Outcome.ResponseOmitted.of(op).before() < op.revision();
      case Outcome.ResponseOmitted(long revision, long before) -> before < revision;
      case Outcome.LeaseRevoked revoked -> revoked.keys() > 0;
      case Outcome.StandbyUpdated(_, Outcome.StandbyUpdated.Result result, _, _) ->
          result != Outcome.StandbyUpdated.Result.CONFLICT
              && command instanceof StandbyCommand(_, StandbyCommand.Append _);
      default -> false;
    };
  }

  private static void writeKeys(JsonGenerator json, Operation operation, @Nullable Outcome outcome)
      throws IOException {
    if (operation instanceof Command.Txn && outcome instanceof Outcome.ResponseOmitted) {
      json.writeStringField("branch", "unknown");
    }
    var subject = new AuditSubject(json, "keys");
    json.writeStartArray();
    subject.writeChanges(operation, outcome);
    json.writeEndArray();
    subject.writeOmitted();
  }

  /// Writes the changes of the branches that ran, or of all if the outcome does not tell.
  private void writeChanges(Operation operation, @Nullable Outcome outcome) throws IOException {
    switch (operation) {
      case Command.Txn txn when outcome instanceof Outcome.TxnDone done -> {
        List<Operation> branch = done.succeeded() ? txn.success() : txn.failure();
        for (int i = 0; i < branch.size(); i++) {
          writeChanges(branch.get(i), done.responses().get(i));
        }
      }
      case Command.Txn txn -> {
        for (Operation each : txn.success()) {
          writeChanges(each, null);
        }
        for (Operation each : txn.failure()) {
          writeChanges(each, null);
        }
      }
      case RangeQuery _ -> {}
      case Operation _ when isFull() -> omitted++;
      case Command.Put put -> {
        beginChange("put", put.key());
        if (put.lease() != 0) {
          writeLease(json, put.lease());
        }
        if (put.ignoreLease()) {
          json.writeBooleanField("ignore_lease", true);
        }
        json.writeEndObject();
      }
      case Command.DeleteRange(Bytes key, Bytes end, _) -> {
        beginChange("delete", key);
        if (!end.isEmpty()) {
          json.writeStringField("range_end", printable(end));
        }
        if (outcome instanceof Outcome.Deleted done) {
          json.writeNumberField("deleted", done.count());
        }
        json.writeEndObject();
      }
    }
  }

  private void beginChange(String operation, Bytes key) throws IOException {
    json.writeStartObject();
    json.writeStringField("op", operation);
    json.writeStringField("key", printable(key));
  }

  private void write(String name, Object value) throws IOException {
    switch (value) {
      case Message message -> {
        json.writeStartObject();
        for (var field : message.getAllFields().entrySet()) {
          String fieldName = field.getKey().getName();
          if (SHOWN.matcher(fieldName).matches() && maybeAddPart()) {
            json.writeFieldName(fieldName);
            write(fieldName, field.getValue());
          }
        }
        json.writeEndObject();
      }
      case List<?> parts -> {
        json.writeStartArray();
        for (Object part : parts) {
          if (maybeAddPart()) {
            write(name, part);
          }
        }
        json.writeEndArray();
      }
      case Long id when name.matches(".*ID|lease") -> json.writeString(HEX.toHexDigits(id));
      case Long number -> json.writeNumber(number);
      case Boolean truth -> json.writeBoolean(truth);
      case ByteString bytes -> json.writeString(printable(Bytes.wrap(bytes.toByteArray())));
      // It may have a password.
      case String url when name.equals("peerURLs") ->
          json.writeString(printable(url.substring(url.lastIndexOf('@') + 1)));
      default -> json.writeString(printable(value.toString()));
    }
  }

  /// Whether there is room for another part. If not, it counts as omitted.
  private boolean maybeAddPart() {
    omitted += isFull() ? 1 : 0;
    return !isFull();
  }

  private boolean isFull() {
    return JsonObjects.length(json) - start > MAX_LENGTH;
  }

  private void writeOmitted() throws IOException {
    if (omitted > 0) {
      json.writeNumberField("omitted", omitted);
    }
  }

  private static void writeLease(JsonGenerator json, long id) throws IOException {
    json.writeStringField("lease", HEX.toHexDigits(id));
  }

  static String printable(String text) {
    return printable(Bytes.utf8(text));
  }

  /// Returns printable ASCII that JSON need not escape. Other bytes are escaped as in a URL, and so
  /// is `%`. A text that is cut ends with `%...`, which no bytes can produce.
  private static String printable(Bytes bytes) {
    var text = new StringBuilder(64);
    for (int i = 0; i < Math.min(bytes.length(), MAX_TEXT_BYTES); i++) {
      byte each = bytes.array()[i];
      if (each < ' ' || each > '~' || each == '%' || each == '"' || each == '\\') {
        HEX.toHexDigits(text.append('%'), each);
      } else {
        text.append((char) each);
      }
    }
    return text.append(bytes.length() > MAX_TEXT_BYTES ? "%..." : "").toString();
  }
}
