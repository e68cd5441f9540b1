package io.kvorum.suite.packaging;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.kvorum.testkit.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/// An OCI archive, unpacked by tar as a runtime would unpack it.
///
/// @param layers their digests, the lowest first
record UnpackedImage(Path root, JsonNode configuration, List<String> layers) {

  private static final ObjectMapper JSON = new ObjectMapper();

  /// Unpacks it into a new directory beside it.
  static UnpackedImage of(Path archive) throws IOException {
    Path layout = Files.createTempDirectory(archive.getParent(), "unpacked");
    Path root = Files.createDirectory(layout.resolve("root"));
    Files.setPosixFilePermissions(root, PosixFilePermissions.fromString("rwxr-xr-x"));
    untar(archive, layout);
    JsonNode index = read(layout.resolve("index.json"));
    JsonNode manifest = read(blob(layout, index.at("/manifests/0")));
    for (JsonNode layer : manifest.get("layers")) {
      untar(blob(layout, layer), root);
    }
    return new UnpackedImage(
        root,
        read(blob(layout, manifest.get("config"))),
        manifest.get("layers").findValuesAsText("digest"));
  }

  /// A copy whose files may be deleted, but not changed.
  UnpackedImage linkedCopy() {
    Path copy = root.resolveSibling("copy");
    run("cp", "-al", root.toString(), copy.toString());
    return new UnpackedImage(copy, configuration, layers);
  }

  /// All its regular files.
  List<Path> files() throws IOException {
    try (Stream<Path> paths = Files.walk(root)) {
      return paths.filter(Files::isRegularFile).toList();
    }
  }

  private static void untar(Path archive, Path directory) {
    run("tar", "-xpf", archive.toString(), "-C", directory.toString());
  }

  private static void run(String... command) {
    Program.Result result = Program.command(command).run(Duration.ofMinutes(5));
    assertThat(result.exitCode()).as(result.errors()).isZero();
  }

  private static Path blob(Path layout, JsonNode descriptor) {
    return layout.resolve("blobs/" + descriptor.get("digest").asText().replace(':', '/'));
  }

  private static JsonNode read(Path file) throws IOException {
    return JSON.readTree(file.toFile());
  }
}
