package io.kvorum.node.ctl.diff;

import com.google.protobuf.ByteString;
import io.kvorum.node.cli.format.GoJsonWriter;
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
  private final @Nullable GoJsonWriter json;
  private final long from;
  private final long to;
  private final Map<Enum<?>, Long> counts = new HashMap<>();

  /// Prints the head of the report.
  DiffReport(ConsoleOutput output, boolean asJson, long from, long to) throws IOException {
    this.output = output;
    this.from = from;
    this.to = to;
    json = asJson ? new GoJsonWriter(output) : null;
    if (json != null) {
      json.begin().name("from").number(from).name("to").number(to).name("changes").beginList();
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
    json.item().begin().name("type").text(kind).name("key").bytes(difference.key());
    write(json, "before", difference.before());
    write(json, "after", difference.after());
    if (disposition != Disposition.SHOWN) {
      json.name("outcome").text(Label.of(disposition).json());
    }
    json.end();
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
    json.endList().name("added").number(added).name("changed").number(changed);
    json.name("deleted").number(deleted);
    if (revert) {
      json.name("reverted").number(undone()).name("skipped").number(skipped());
    }
    json.end();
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

  private static void write(GoJsonWriter json, String name, @Nullable KeyValue pair)
      throws IOException {
    if (pair != null) {
      json.name(name).begin().name("value").bytes(pair.getValue());
      json.name("mod_revision").number(pair.getModRevision());
      json.name("lease").number(pair.getLease()).end();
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
