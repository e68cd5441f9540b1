package io.kvorum.node.agent.backupjob;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.node.backup.catalog.ArchiveSummary;
import io.kvorum.node.backup.catalog.BackupManifest;
import io.kvorum.node.net.json.JsonTrees;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/// The result of a command: JSON for programs, and text and warnings for people.
final class ArchiveReport {

  /// A Pod's termination message has room for little more.
  static final int MAX_BYTES = 3_500;

  private final ObjectNode json = JsonTrees.newObject();
  private final StringBuilder text = new StringBuilder();
  private final List<String> warnings = new ArrayList<>();

  /// Sets a field, unless the value is empty.
  void put(String name, String value) {
    if (!value.isEmpty()) {
      json.put(name, value);
    }
  }

  void put(String name, long value) {
    json.put(name, value);
  }

  void put(String name, double value) {
    json.put(name, value);
  }

  /// Adds what the archive can restore.
  void put(ArchiveSummary archive) {
    archive
        .oldest()
        .ifPresent(oldest -> {
          put("oldestRevision", oldest.revision());
          put("oldestTime", oldest.time().toString());
        });
    put("fullBackups", archive.fullBackups());
    archive.verified().ifPresent(this::put);
  }

  void put(BackupManifest.Verification verification) {
    json.putObject("verified")
        .put("revision", verification.revision())
        .put("time", verification.time())
        .put("restoreSeconds", verification.restoreSeconds());
  }

  void say(String line) {
    text.append(line).append('\n');
  }

  void warn(List<String> more) {
    warnings.addAll(more);
    put("warning", String.join(". ", warnings));
  }

  String text() {
    return text.toString();
  }

  List<String> warnings() {
    return warnings;
  }

  ObjectNode json() {
    return json;
  }

  /// The JSON as a line of at most [#MAX_BYTES]. It shortens the longest free text until that fits.
  static String bounded(ObjectNode result) {
    ObjectNode copy = result.deepCopy();
    ObjectNode texts = copy.get("error") instanceof ObjectNode error ? error : copy;
    while (JsonTrees.write(copy).getBytes(StandardCharsets.UTF_8).length >= MAX_BYTES) {
      String name = "";
      String longest = "";
      for (String each : List.of("message", "warning", "gap", "fork", "uri")) {
        if (texts.has(each) && JsonTrees.text(texts, each).length() > longest.length()) {
          name = each;
          longest = JsonTrees.text(texts, each);
        }
      }
      // The start names the object, and the end the next step.
      int part = longest.length() * 2 / 5;
      texts.put(
          name, longest.substring(0, part) + " ... " + longest.substring(longest.length() - part));
    }
    return JsonTrees.write(copy) + "\n";
  }
}
