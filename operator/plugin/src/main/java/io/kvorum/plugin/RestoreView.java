package io.kvorum.plugin;

import io.kvorum.node.client.compat.GoText;
import io.kvorum.node.client.keys.KeyDifference;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// What `restore` shows before it asks.
///
/// @param cluster its namespace and name
record RestoreView(
    String cluster,
    String clusterId,
    RestorePoint point,
    LostWrites lost,
    boolean hasAuditLog,
    boolean oldAccounts) {

  String text(Instant now) {
    var lines = new ArrayList<String>();
    lines.add(headline());
    lines.addAll(loss(now));
    point.warnings().forEach(warning -> lines.add("Warning: " + warning));
    lines.add("");
    lines.add(
        oldAccounts
            ? "Users and roles that no StoreUser declares go back too, even if you have revoked them since."
            : "Users and roles do not go back: you get those of the newest backup. To undo a change of them, add --old-accounts.");
    lines.add(
        "Clients wait about as long as a Pod needs to start. Then watchers must list their keys again.");
    lines.add(
        "The old volumes are kept, so you can undo the restore with --claim. The command for that is printed at the end.");
    if (hasAuditLog) {
      lines.add(
          "The Pods are replaced, and their logs end with them. So their audit lines are first saved to a file in this directory.");
    }
    return String.join("\n", lines);
  }

  private String headline() {
    Long revision =
        lost instanceof LostWrites.Counted known ? (Long) known.kept() : point.revision();
    String at =
        Stream.concat(
                Stream.ofNullable(revision).map(number -> "revision " + number),
                Stream.ofNullable(time()).map(time -> time.truncatedTo(ChronoUnit.SECONDS) + ""))
            .collect(Collectors.joining(" of "));
    return "%s (cluster ID %s) goes back to %s%s."
        .formatted(cluster, clusterId, at.isEmpty() ? "" : at + ", from ", point.source());
  }

  private @Nullable Instant time() {
    return lost instanceof LostWrites.Counted known ? known.time() : point.time();
  }

  private List<String> loss(Instant now) {
    Instant time = time();
    String writes =
        time == null
            ? "all later writes"
            : "the writes of the last " + StatusView.age(Duration.between(time, now));
    return switch (lost) {
      case LostWrites.Unknown(String why) when !point.isOwnPast() ->
          List.of(
              "You lose all writes of the running store that the restored data lacks. They cannot be counted, because %s."
                  .formatted(why));
      case LostWrites.Unknown(String why) ->
          List.of("You lose %s. They cannot be counted, because %s.".formatted(writes, why));
      case LostWrites.Unreached(long present) ->
          List.of(
              "You lose every write that this data lacks. The store is only at revision %d, so it has another history."
                  .formatted(present));
      case LostWrites.Counted known when known.kept() == known.present() ->
          List.of("No key has been written since then. You lose only what is written from now on.");
      case LostWrites.Counted known ->
          Stream.concat(
                  Stream.of(
                      "You lose %s: %s so far, up to revision %d."
                          .formatted(
                              writes,
                              OutputOption.count(known.present() - known.kept(), "revision"),
                              known.present())),
                  keys(known).stream())
              .toList();
    };
  }

  private static List<String> keys(LostWrites.Counted known) {
    var lines = new ArrayList<String>();
    long total = known.keys().values().stream().mapToLong(Long::longValue).sum();
    if (total > 0) {
      lines.add(
          "That undoes the changes of %s: %d added, %d changed, %d deleted."
              .formatted(
                  OutputOption.count(total, "key"),
                  known.keys().getOrDefault(KeyDifference.Kind.ADDED, 0L),
                  known.keys().getOrDefault(KeyDifference.Kind.CHANGED, 0L),
                  known.keys().getOrDefault(KeyDifference.Kind.DELETED, 0L)));
    }
    for (KeyDifference key : known.examples()) {
      String effect =
          switch (key.kind()) {
            case ADDED -> "disappears";
            case CHANGED -> "gets its old value";
            case DELETED -> "comes back";
          };
      lines.add("  %s %s".formatted(GoText.quote(key.key()), effect));
    }
    if (total > known.examples().size()) {
      lines.add("  and %d more".formatted(total - known.examples().size()));
    }
    known
        .whyIncomplete()
        .ifPresent(why ->
            lines.add(
                "%s compared, because %s."
                    .formatted(total > 0 ? "Not all keys were" : "The keys could not be", why)));
    return lines;
  }
}
