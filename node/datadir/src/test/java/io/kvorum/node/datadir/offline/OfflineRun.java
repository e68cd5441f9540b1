package io.kvorum.node.datadir.offline;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.node.datadir.DataDirectory;
import io.kvorum.node.etcdformat.BackupFile;
import io.kvorum.node.net.json.JsonTrees;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;

/// The result or the failure of one offline command, as `--result-file` shows it.
public record OfflineRun(ObjectNode result) {

  static OfflineRun of(Function<OfflineProgress, ObjectNode> command) {
    try {
      return new OfflineRun(command.apply(new OfflineProgress("starting")));
    } catch (RuntimeException thrown) {
      return new OfflineRun(OfflineFailure.of(thrown).json());
    }
  }

  public static OfflineRun inspect(Path data) {
    return inspect(data, data.resolveSibling("work"));
  }

  static OfflineRun inspect(Path data, Path work) {
    return of(progress -> new Inspection(options(data, work), progress).inspect().json());
  }

  public static OfflineRun save(Path backup, Path data) {
    Inspection.Options options = options(data, data.resolveSibling("work"));
    return of(progress -> new Inspection(options, progress).save(backup).json());
  }

  private static Inspection.Options options(Path data, Path work) {
    return new Inspection.Options(data, DataDirectory.defaultLog(data), work, true);
  }

  public ObjectNode success() {
    assertThat(result.has("error")).as(result.toString()).isFalse();
    return result;
  }

  public long number(String field) {
    return JsonTrees.number(success(), field);
  }

  public void assertFailed(String reason, String message) {
    assertThat(result.has("error")).as(result.toString()).isTrue();
    JsonNode error = JsonTrees.object(result, "error");
    assertThat(JsonTrees.text(error, "message")).contains(message);
    assertThat(JsonTrees.text(error, "reason")).as(result.toString()).isEqualTo(reason);
  }

  /// Every name in a tree with its content's hash and the time of its inode's last change.
  public static Map<Path, String> fingerprint(Path tree) throws IOException {
    var found = new TreeMap<Path, String>();
    try (Stream<Path> paths = Files.walk(tree)) {
      for (Path path : paths.toList()) {
        String content = Files.isRegularFile(path) ? sha256(path) : "";
        found.put(
            path, Files.getAttribute(path, "unix:ctime", LinkOption.NOFOLLOW_LINKS) + content);
      }
    }
    return found;
  }

  static String sha256(Path file) throws IOException {
    return HexFormat.of().formatHex(BackupFile.sha256().digest(Files.readAllBytes(file)));
  }
}
