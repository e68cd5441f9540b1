package io.kvorum.node.ctl.backup;

import com.google.gson.JsonObject;
import io.kvorum.node.archive.catalog.ArchiveSummary;
import io.kvorum.node.archive.catalog.BackupManifest;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/// The result of a command: JSON for programs, and text and warnings for people.
final class ArchiveReport {

  /// A Pod's termination message has room for little more.
  static final int MAX_BYTES = 3_500;

  private final JsonObject json = new JsonObject();
  private final StringBuilder text = new StringBuilder();
  private final List<String> warnings = new ArrayList<>();

  /// Sets a field, unless the value is empty.
  void put(String name, String value) {
    if (!value.isEmpty()) {
      json.addProperty(name, value);
    }
  }

  void put(String name, Number value) {
    json.addProperty(name, value);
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

  void put(BackupManifest.Proof proof) {
    var verified = new JsonObject();
    verified.addProperty("revision", proof.revision());
    verified.addProperty("time", proof.time());
    verified.addProperty("restoreSeconds", proof.restoreSeconds());
    json.add("verified", verified);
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

  JsonObject json() {
    return json;
  }

  /// The JSON as a line of at most [#MAX_BYTES]. It shortens the longest free text until that fits.
  static String bounded(JsonObject result) {
    JsonObject copy = result.deepCopy();
    JsonObject texts = copy.has("error") ? copy.getAsJsonObject("error") : copy;
    while (copy.toString().getBytes(StandardCharsets.UTF_8).length >= MAX_BYTES) {
      String name = "";
      String longest = "";
      for (String each : List.of("message", "warning", "gap", "fork", "uri")) {
        if (texts.has(each) && texts.get(each).getAsString().length() > longest.length()) {
          name = each;
          longest = texts.get(each).getAsString();
        }
      }
      // The start names the object, and the end the next step.
      int part = longest.length() * 2 / 5;
      texts.addProperty(
          name, longest.substring(0, part) + " ... " + longest.substring(longest.length() - part));
    }
    return copy + "\n";
  }
}
