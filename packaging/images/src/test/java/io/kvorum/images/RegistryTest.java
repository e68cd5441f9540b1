package io.kvorum.images;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.cloud.tools.jib.api.ImageReference;
import com.google.cloud.tools.jib.tar.TarExtractor;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// `--push` and `--base`, with archives of one small file.
final class RegistryTest {

  private static final ObjectMapper JSON = new ObjectMapper();
  private static final String VERSION = "1.2.3";

  @TempDir private Path directory;
  @AutoClose private final TinyRegistry registry;
  private final StringWriter errors = new StringWriter();

  RegistryTest() throws IOException {
    registry = new TinyRegistry();
  }

  @BeforeEach
  void logInAndBuild() throws IOException {
    logIn(TinyRegistry.LOGIN);
    for (Platform platform : Platform.values()) {
      build(Image.STORE, platform, null);
    }
  }

  @Test
  void push_putsTheArchivesOfAllPlatformsUnderOneTag() throws IOException {
    assertThat(push("--insecure")).as("%s", errors).isZero();

    var platforms = new ArrayList<String>();
    for (JsonNode entry : pushed("manifests/" + VERSION).get("manifests")) {
      String platform = entry.at("/platform/architecture").asText();
      platforms.add(platform);
      String digest = entry.get("digest").asText();
      assertThat(registry.get("team/store/manifests/" + digest)).hasSize(entry.get("size").asInt());
      JsonNode manifest = pushed("manifests/" + digest);
      assertThat(manifestOf("store-" + platform)).isEqualTo(manifest);
      JsonNode config = pushed("blobs/" + manifest.at("/config/digest").asText());
      assertThat(config.get("architecture").asText()).isEqualTo(platform);
      assertThat(registry.get("team/store/blobs/" + manifest.at("/layers/0/digest").asText()))
          .hasSize(manifest.at("/layers/0/size").asInt());
    }
    assertThat(platforms).containsExactly("amd64", "arm64");

    assertThat(push("--insecure")).isZero();
    assertThat(registry.uploads()).as("a layer and a configuration for each, once").isEqualTo(4);
  }

  @Test
  void baseImage_isTakenForThePlatform() throws IOException {
    assertThat(push("--insecure")).as("%s", errors).isZero();
    var base = ImageReference.of(registry.address(), "team/store", VERSION);
    build(Image.OPERATOR, Platform.ARM64, base);

    JsonNode layers = manifestOf("operator-arm64").get("layers");
    assertThat(layers).hasSize(2);
    assertThat(layers.at("/0/digest")).isEqualTo(manifestOf("store-arm64").at("/layers/0/digest"));
  }

  @Test
  void plainHttp_isRejectedUnlessAllowed() {
    assertThat(push()).isEqualTo(1);
    assertThat(errors.toString()).contains("cannot push", "--insecure").doesNotContain("\tat ");
    assertThat(registry.uploads()).isZero();
  }

  @Test
  void wrongPassword_isTold() throws IOException {
    logIn("bWU6d3Jvbmc=");
    assertThat(push("--insecure")).isEqualTo(1);
    assertThat(errors.toString()).contains("cannot push", "401", "docker login");
  }

  @Test
  void missingArchive_pushesNothing() throws IOException {
    Files.delete(directory.resolve("store-arm64.tar"));
    assertThat(push("--insecure")).isEqualTo(1);
    assertThat(errors.toString()).contains("store-arm64.tar does not exist");
    assertThat(registry.uploads()).isZero();
  }

  /// The pom sets the variable.
  private void logIn(String login) throws IOException {
    Directories.write(
        Path.of(System.getenv("DOCKER_CONFIG"), "config.json"),
        "{\"auths\": {\"%s\": {\"auth\": \"%s\"}}}".formatted(registry.address(), login));
  }

  private void build(Image image, Platform platform, @Nullable ImageReference base)
      throws IOException {
    var archive = new Archive(directory, image, platform, VERSION);
    Directories.write(archive.root().resolve(image.toString()), platform.toString());
    archive.write(base, true, Files.createTempDirectory(directory, "layers"));
  }

  private int push(String... more) {
    var words = new ArrayList<>(List.of("--no-build", "--image=store", "--output=" + directory));
    words.add("--push=" + registry.address() + "/team");
    words.addAll(List.of(more));
    return Main.commandLine(directory, VERSION)
        .setErr(new PrintWriter(errors, true))
        .execute(words.toArray(String[]::new));
  }

  private JsonNode pushed(String path) throws IOException {
    return JSON.readTree(registry.get("team/store/" + path));
  }

  private JsonNode manifestOf(String archive) throws IOException {
    Path layout = Files.createTempDirectory(directory, archive);
    TarExtractor.extract(directory.resolve(archive + ".tar"), layout);
    String digest =
        JSON.readTree(layout.resolve("index.json").toFile()).at("/manifests/0/digest").asText();
    return JSON.readTree(layout.resolve("blobs/" + digest.replace(':', '/')).toFile());
  }
}
