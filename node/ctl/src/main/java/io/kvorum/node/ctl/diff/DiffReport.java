package io.kvorum.node.ctl.diff;

import com.fasterxml.jackson.core.JsonGenerator;
import com.google.protobuf.ByteString;
import io.kvorum.node.cli.format.GoJson;
import io.kvorum.node.cli.terminal.ConsoleOutput;
import io.kvorum.node.client.compat.GoText;
import io.kvorum.node.client.keys.KeyDifference;
import io.kvorum.node.client.keys.Revert.Disposition;
import io.kvorum.node.proto.mvcc.KeyValue;
import java.io.IOException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Prints differences as they are found, and their counts at the end.
final class DiffReport {
  /// A line shows this much of a value. JSON has all of it.
  private static final int MAX_SHOWN_BYTES = 48;

  /// How the report names what `--revert` has done with a key.
  private record Label(String json, String text) {
    static Label of(Disposition disposition) {
      return switch (disposition) {
        case SHOWN -> new Label("", "");
        case REVERTED -> new Label("reverted", "undone");
        case KEPT -> new Label("kept", "kept");
        case CHANGED_AGAIN -> new Label("changedAgain", "SKIPPED, it has changed again");
        case LEASE_ENDED -> new Label("leaseEnded", "SKIPPED, its lease has ended");
        case TOO_LARGE ->
            new Label("tooLarge", "SKIPPED, the store rejects a request of this size");
      };
    }
  }

  private final ConsoleOutput output;
  private final @Nullable JsonGenerator json;
  private final long from;
  private final long to;
  private final Map<Enum<?>, Long> counts = new HashMap<>();

  /// Prints the head of the report.
  DiffReport(ConsoleOutput output, boolean asJson, long from, long to) throws IOException {
    this.output = output;
    this.from = from;
    this.to = to;
    json = asJson ? GoJson.generator(output) : null;
    if (json != null) {
      json.writeStartObject();
      json.writeNumberField("from", from);
      json.writeNumberField("to", to);
      json.writeArrayFieldStart("changes");
      json.flush();
    }
  }

  void add(KeyDifference difference, Disposition disposition) throws IOException {
    counts.merge(difference.kind(), 1L, Long::sum);
    counts.merge(disposition, 1L, Long::sum);
    String kind = difference.kind().name().toLowerCase(Locale.ROOT);
    if (json == null) {
      output.line(
          "%-7s  %s  %s%s"
              .formatted(
                  kind,
                  GoText.quote(difference.key()),
                  contents(difference.before(), difference.after()),
                  disposition == Disposition.SHOWN ? "" : ": " + Label.of(disposition).text()));
      return;
    }
    json.writeStartObject();
    json.writeStringField("type", kind);
    json.writeBinaryField("key", difference.key().toByteArray());
    write(json, "before", difference.before());
    write(json, "after", difference.after());
    if (disposition != Disposition.SHOWN) {
      json.writeStringField("outcome", Label.of(disposition).json());
    }
    json.writeEndObject();
    // If the command fails later, what it has already undone must still be reported.
    json.flush();
  }

  void finish(boolean revert) throws IOException {
    long added = count(KeyDifference.Kind.ADDED);
    long changed = count(KeyDifference.Kind.CHANGED);
    long deleted = count(KeyDifference.Kind.DELETED);
    if (json == null) {
      String undone =
          "; %d undone, %d kept, %d skipped"
              .formatted(undone(), count(Disposition.KEPT), skipped());
      output.line(
          "%d added, %d changed, %d deleted from revision %d to %d%s"
              .formatted(added, changed, deleted, from, to, revert ? undone : ""));
      return;
    }
    json.writeEndArray();
    json.writeNumberField("added", added);
    json.writeNumberField("changed", changed);
    json.writeNumberField("deleted", deleted);
    if (revert) {
      json.writeNumberField("reverted", undone());
      json.writeNumberField("skipped", skipped());
    }
    json.writeEndObject();
    json.close();
    output.line("");
  }

  private long undone() {
    return count(Disposition.REVERTED);
  }

  long skipped() {
    return count(Disposition.CHANGED_AGAIN)
        + count(Disposition.LEASE_ENDED)
        + count(Disposition.TOO_LARGE);
  }

  private long count(Enum<?> what) {
    return counts.getOrDefault(what, 0L);
  }

  private static void write(JsonGenerator json, String name, @Nullable KeyValue pair)
      throws IOException {
    if (pair != null) {
      json.writeObjectFieldStart(name);
      json.writeBinaryField("value", pair.getValue().toByteArray());
      json.writeNumberField("mod_revision", pair.getModRevision());
      json.writeNumberField("lease", pair.getLease());
      json.writeEndObject();
    }
  }

  /// Of two long values, the part is shown where they begin to differ.
  private static String contents(@Nullable KeyValue before, @Nullable KeyValue after) {
    if (before == null || after == null) {
      return content(before, 0) + content(after, 0);
    }
    int same = Arrays.mismatch(before.getValue().toByteArray(), after.getValue().toByteArray());
    int start = same < MAX_SHOWN_BYTES ? 0 : same - MAX_SHOWN_BYTES / 4;
    return content(before, start) + " -> " + content(after, start);
  }

  private static String content(@Nullable KeyValue pair, int start) {
    if (pair == null) {
      return "";
    }
    ByteString value = pair.getValue();
    int end = Math.min(value.size(), start + MAX_SHOWN_BYTES);
    return (start > 0 ? "..." : "")
        + GoText.quote(value.substring(start, end))
        + (end < value.size() ? "... (%d bytes)".formatted(value.size()) : "")
        + (pair.getLease() == 0 ? "" : " (lease %x)".formatted(pair.getLease()));
  }
}
