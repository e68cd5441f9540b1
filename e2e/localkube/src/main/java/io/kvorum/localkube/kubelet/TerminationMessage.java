package io.kvorum.localkube.kubelet;

import com.fasterxml.jackson.databind.JsonNode;
import io.kvorum.localkube.json.Json;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/// The termination message of one run of a container: what it wrote to its
/// `terminationMessagePath`, or the end of its log.
///
/// @param file the local file behind that path
/// @param fallsBackToLog whether a container that fails and leaves the file empty gets the log
/// @param mounts the container's mount paths, which the message names instead of local directories
record TerminationMessage(Path file, Path log, boolean fallsBackToLog, Map<String, Path> mounts) {

  /// Kubernetes' limits. It keeps the end of a longer text.
  private static final int MAX_BYTES = 4096;

  private static final int MAX_LOG_BYTES = 2048;
  private static final int MAX_LOG_LINES = 80;

  /// The path in the container.
  static String path(JsonNode container) {
    String stated = Json.text(container, "terminationMessagePath");
    return stated.isEmpty() ? "/dev/termination-log" : stated;
  }

  /// Gives the next run an empty file.
  static TerminationMessage prepare(JsonNode container, Map<String, Path> mounts, Path log)
      throws IOException {
    Path file = Objects.requireNonNull(mounts.get(path(container)));
    Files.createDirectories(file.getParent());
    Files.write(file, new byte[0]);
    boolean fallsBack =
        Json.text(container, "terminationMessagePolicy").equals("FallbackToLogsOnError");
    return new TerminationMessage(file, log, fallsBack, mounts);
  }

  String read(int exitCode) {
    String message = tail(file, MAX_BYTES);
    if (message.isEmpty() && exitCode != 0 && fallsBackToLog) {
      List<String> lines = List.of(tail(log, MAX_LOG_BYTES).split("(?<=\n)(?!\\z)", -1));
      message =
          String.join("", lines.subList(Math.max(0, lines.size() - MAX_LOG_LINES), lines.size()));
    }
    var longestFirst = new ArrayList<>(mounts.entrySet());
    longestFirst.sort(Comparator.comparingInt(mount -> -mount.getValue().toString().length()));
    for (Map.Entry<String, Path> mount : longestFirst) {
      message = message.replace(mount.getValue().toString(), mount.getKey());
    }
    return message;
  }

  static String tail(Path file, int maxBytes) {
    try (var in = new RandomAccessFile(file.toFile(), "r")) {
      long length = in.length();
      byte[] bytes = new byte[(int) Math.min(length, maxBytes)];
      in.seek(length - bytes.length);
      in.readFully(bytes);
      return new String(bytes, StandardCharsets.UTF_8);
    } catch (IOException e) {
      return "Error on reading termination message: " + e.getMessage();
    }
  }
}
