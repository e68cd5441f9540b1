package io.kvorum.plugin;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Optional;
import java.util.function.Consumer;

/// A file of audit lines. One that the plugin has saved ends with notes that say what it lacks.
final class AuditFile {
  private static final String NOTE = "{\"logger\":\"audit-note\",\"msg\":";
  private static final ObjectMapper JSON = new ObjectMapper();

  /// More files of one cluster are not saved in one second.
  private static final int MAX_NAMES = 100;

  /// What [#save] has done.
  ///
  /// @param file empty if no log could be read
  record Saved(Optional<Path> file, List<String> unread) {}

  private AuditFile() {}

  /// Saves the lines in a new file that only its owner may read: they name keys, users and clients.
  static Saved save(AuditLogs logs, Path directory, String cluster, Instant now)
      throws IOException {
    Instant time = now.truncatedTo(ChronoUnit.SECONDS);
    Path file = create(directory, cluster + "-audit-" + time.toString().replaceAll("[-:]", ""));
    AuditLogs.Coverage coverage;
    try (Writer out = Files.newBufferedWriter(file)) {
      coverage = logs.read(line -> write(out, line));
      var notes = new ArrayList<>(coverage.notes());
      notes.add("The lines of %s were saved at %s.".formatted(cluster, time));
      for (String note : notes) {
        write(out, NOTE + JSON.writeValueAsString(note) + "}");
      }
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
    if (!coverage.hasReadAny()) {
      Files.delete(file);
    }
    return new Saved(Optional.of(file).filter(_ -> coverage.hasReadAny()), coverage.unread());
  }

  static Path create(Path directory, String name) throws IOException {
    for (int number = 1; ; number++) {
      Path file = directory.resolve(name + (number == 1 ? "" : "-" + number) + ".jsonl");
      try {
        return PrivateFile.create(file);
      } catch (FileAlreadyExistsException e) {
        if (number == MAX_NAMES) {
          throw e;
        }
      }
    }
  }

  private static void write(Writer out, String line) {
    try {
      out.write(line + "\n");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /// Streams the audit lines of a file to `sink`, and returns what they can show.
  static List<String> read(Path file, Consumer<String> sink) {
    var notes = new ArrayList<String>();
    var seconds = new LongSummaryStatistics();
    try (var in =
        new BufferedReader(
            new InputStreamReader(Files.newInputStream(file), StandardCharsets.UTF_8))) {
      for (String line = in.readLine(); line != null; line = in.readLine()) {
        if (line.startsWith(NOTE)) {
          notes.add(JSON.readTree(line).path("msg").asText());
        } else if (AuditLine.isAudit(line)) {
          sink.accept(line);
          LogsCommand.time(line).ifPresent(time -> seconds.accept(time.getEpochSecond()));
        }
      }
    } catch (NoSuchFileException e) {
      throw new PluginException("there is no file " + file, e);
    } catch (IOException e) {
      throw new PluginException("cannot read %s: %s".formatted(file, e.getMessage()), e);
    }
    return notes.isEmpty() ? List.of(reach(file, seconds)) : notes;
  }

  private static String reach(Path file, LongSummaryStatistics seconds) {
    if (seconds.getCount() == 0) {
      throw new PluginException(
          ("%s has no audit line. It needs the members' lines as they wrote them: one JSON object"
                  + " on each line, with \"logger\":\"audit\"")
              .formatted(file));
    }
    return ("The lines in %s reach from %s to %s. They show all changes only if they are from all"
            + " members, and the audit level was Writes.")
        .formatted(
            file.getFileName(),
            Instant.ofEpochSecond(seconds.getMin()),
            Instant.ofEpochSecond(seconds.getMax()));
  }
}
