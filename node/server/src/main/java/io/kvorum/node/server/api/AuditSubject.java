package io.kvorum.node.server.api;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.kv.model.Operation;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.model.RangeQuery;
import io.kvorum.node.core.kv.model.StandbyCommand;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// The JSON fields of an audit line that say what a call was about, each with a leading comma.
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

  private final StringBuilder text = new StringBuilder(128);
  private long omitted;

  private AuditSubject() {}

  static String of(Message request) {
    var subject = new AuditSubject();
    subject.add("", request);
    return subject.named("request");
  }

  /// Describes a change of keys or leases. It is empty for other commands.
  ///
  /// @param outcome null if the command was not applied, or may not have been
  static String of(Command command, @Nullable Outcome outcome) {
    var subject = new AuditSubject();
    if (command instanceof Operation operation) {
      subject.addWrites(operation, outcome);
      subject.text.append(subject.text.isEmpty() ? "[]" : "]");
    }
    String about =
        switch (command) {
          case Command.Txn _ when outcome instanceof Outcome.AnswerOmitted ->
              ",\"branch\":\"unknown\"" + subject.named("keys");
          case Operation _ -> subject.named("keys");
          case Command.LeaseGrant grant -> lease(grant.id());
          case Command.LeaseRevoke revoke -> lease(revoke.id());
          case Command _ -> "";
        };
    return outcome instanceof Outcome.Success done && hasMadeRevision(command, done)
        ? ",\"revision\":" + done.revision() + about
        : about;
  }

  /// A call that changes no key is answered with the revision of another.
  private static boolean hasMadeRevision(Command command, Outcome.Success done) {
    return switch (done) {
      case Outcome.OperationSuccess op -> Outcome.AnswerOmitted.of(op).before() < op.revision();
      case Outcome.AnswerOmitted(long revision, long before) -> before < revision;
      case Outcome.LeaseRevoked revoked -> revoked.keys() > 0;
      case Outcome.StandbyUpdated(_, Outcome.StandbyUpdated.Result result, _, _) ->
          result != Outcome.StandbyUpdated.Result.CONFLICT
              && command instanceof StandbyCommand(_, StandbyCommand.Append _);
      default -> false;
    };
  }

  /// Adds the writes of the branches that ran, or of all if the outcome does not tell.
  private void addWrites(Operation operation, @Nullable Outcome outcome) {
    switch (operation) {
      case Command.Txn txn when outcome instanceof Outcome.TxnDone done -> {
        List<Operation> branch = done.succeeded() ? txn.success() : txn.failure();
        for (int i = 0; i < branch.size(); i++) {
          addWrites(branch.get(i), done.responses().get(i));
        }
      }
      case Command.Txn txn -> {
        txn.success().forEach(each -> addWrites(each, null));
        txn.failure().forEach(each -> addWrites(each, null));
      }
      case RangeQuery _ -> {}
      case Operation _ when text.length() > MAX_LENGTH -> omitted++;
      case Command.Put put -> addKey("put", put.key(), put.lease() == 0 ? "" : lease(put.lease()));
      case Command.DeleteRange(Bytes key, Bytes end, _) -> {
        String range = end.isEmpty() ? "" : ",\"range_end\":" + quote(end);
        String count =
            outcome instanceof Outcome.Deleted done ? ",\"deleted\":" + done.count() : "";
        addKey("delete", key, range + count);
      }
    }
  }

  private void addKey(String operation, Bytes key, String more) {
    text.append(text.isEmpty() ? '[' : ',').append("{\"op\":\"").append(operation);
    text.append("\",\"key\":").append(quote(key)).append(more).append('}');
  }

  private void add(String name, Object value) {
    switch (value) {
      case Message message -> {
        text.append('{');
        message
            .getAllFields()
            .forEach((field, part) -> {
              if (SHOWN.matcher(field.getName()).matches()) {
                addPart('"' + field.getName() + "\":", field.getName(), part);
              }
            });
        text.append('}');
      }
      case List<?> parts -> {
        text.append('[');
        parts.forEach(part -> addPart("", name, part));
        text.append(']');
      }
      case Long id when name.matches(".*ID|lease") -> text.append('"' + HEX.toHexDigits(id) + '"');
      case Long _, Boolean _ -> text.append(value);
      case ByteString bytes -> text.append(quote(Bytes.wrap(bytes.toByteArray())));
      case String url when name.equals("peerURLs") ->
          text.append(quote(url.substring(url.lastIndexOf('@') + 1))); // It may have a password.
      default -> text.append(quote(value.toString()));
    }
  }

  private void addPart(String label, String name, Object part) {
    if (text.length() > MAX_LENGTH) {
      omitted++;
    } else {
      text.append("{[".indexOf(text.charAt(text.length() - 1)) < 0 ? "," : "").append(label);
      add(name, part);
    }
  }

  private String named(String field) {
    return ",\"" + field + "\":" + text + (omitted == 0 ? "" : ",\"omitted\":" + omitted);
  }

  private static String lease(long id) {
    return ",\"lease\":\"" + HEX.toHexDigits(id) + '"';
  }

  static String quote(String text) {
    return quote(Bytes.utf8(text));
  }

  /// Returns a JSON string of printable ASCII. Other bytes are escaped as in a URL, and so are `%`,
  /// `"` and the backslash. A text that is cut ends with `%...`, which no bytes can produce.
  private static String quote(Bytes bytes) {
    var quoted = new StringBuilder(64).append('"');
    for (int i = 0; i < Math.min(bytes.length(), MAX_TEXT_BYTES); i++) {
      byte each = bytes.array()[i];
      if (each < ' ' || each > '~' || each == '%' || each == '"' || each == '\\') {
        HEX.toHexDigits(quoted.append('%'), each);
      } else {
        quoted.append((char) each);
      }
    }
    return quoted.append(bytes.length() > MAX_TEXT_BYTES ? "%...\"" : "\"").toString();
  }
}
