package io.kvorum.images;

import com.google.cloud.tools.jib.api.CacheDirectoryCreationException;
import com.google.cloud.tools.jib.api.Containerizer;
import com.google.cloud.tools.jib.api.ImageReference;
import com.google.cloud.tools.jib.api.Jib;
import com.google.cloud.tools.jib.api.JibContainerBuilder;
import com.google.cloud.tools.jib.api.RegistryException;
import com.google.cloud.tools.jib.api.RegistryImage;
import com.google.cloud.tools.jib.api.TarImage;
import com.google.cloud.tools.jib.api.buildplan.AbsoluteUnixPath;
import com.google.cloud.tools.jib.api.buildplan.FileEntriesLayer;
import com.google.cloud.tools.jib.api.buildplan.FilePermissions;
import com.google.cloud.tools.jib.api.buildplan.ImageFormat;
import com.google.cloud.tools.jib.api.buildplan.Port;
import com.google.cloud.tools.jib.global.JibSystemProperties;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The OCI archive of one image for one platform, in the directory `output`.
record Archive(Path output, Image image, Platform platform, String version) {

  /// The modification time of every file, so that identical layers have the same digest.
  static final Instant FILE_TIME = Instant.parse("2026-01-01T00:00:00Z");

  /// The layers, from the least to the most frequently changed.
  private enum Layer {
    SYSTEM,
    JAVA,
    LIBRARIES,
    PROGRAMS
  }

  Path file() {
    return output.resolve(image + "-" + platform + ".tar");
  }

  /// The directory with the image's files, which the Dockerfile copies as well.
  Path root() {
    return output.resolve("files").resolve(image + "-" + platform);
  }

  /// The name that a runtime gives the image when it imports the archive.
  ImageReference name() {
    return ImageReference.of("ghcr.io", "kvorum/" + image, version);
  }

  /// Packs the files of `root`, on top of the base image if there is one.
  ///
  /// @param scratch must be new, because Jib assumes that a file with the same name and time is
  ///   unchanged
  void write(@Nullable ImageReference base, boolean insecure, Path scratch) throws IOException {
    JibContainerBuilder builder =
        base == null
            ? Jib.fromScratch()
            : Jib.from(
                RegistryImage.named(base).addCredentialRetriever(Registry.credentials(base)));
    builder
        .setFormat(ImageFormat.OCI)
        .setPlatforms(
            Set.of(
                new com.google.cloud.tools.jib.api.buildplan.Platform(
                    platform.toString(), "linux")))
        .setFileEntriesLayers(layers())
        .setCreationTime(FILE_TIME)
        .setUser(image.user())
        .setExposedPorts(image.ports().stream().map(Port::tcp).collect(Collectors.toSet()))
        .setEnvironment(Image.environment())
        .setWorkingDirectory(AbsoluteUnixPath.get("/" + image.workingDirectory()))
        .setEntrypoint(image.entryPoint())
        .addLabel("org.opencontainers.image.title", "kvorum-" + image)
        .addLabel("org.opencontainers.image.description", image.description())
        .addLabel("org.opencontainers.image.version", version);
    System.setProperty(JibSystemProperties.SEND_CREDENTIALS_OVER_HTTP, Boolean.toString(insecure));
    try {
      builder.containerize(
          Containerizer.to(TarImage.at(file()).named(name()))
              .setToolName("kvorum images")
              .setToolVersion(version)
              .setAllowInsecureRegistries(insecure)
              .setBaseImageLayersCache(scratch)
              .setApplicationLayersCache(scratch));
    } catch (RegistryException | ExecutionException | CacheDirectoryCreationException e) {
      String from = base == null ? "" : " from the base image " + base;
      throw new ImageBuildException("cannot create " + file() + from + ": " + e.getMessage(), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new ImageBuildException("interrupted while writing " + file(), e);
    }
  }

  private List<FileEntriesLayer> layers() throws IOException {
    Map<Layer, FileEntriesLayer.Builder> layers = new EnumMap<>(Layer.class);
    for (Path file : Directories.walk(root())) {
      String path = root().relativize(file).toString();
      // Jib adds a file's parent directories itself.
      if (!Files.isDirectory(file) || path.equals("tmp") || path.equals(image.workingDirectory())) {
        layers
            .computeIfAbsent(
                layerOf(path),
                layer -> FileEntriesLayer.builder().setName(layer.name().toLowerCase(Locale.ROOT)))
            .addEntry(file, AbsoluteUnixPath.get("/" + path), permissions(file), FILE_TIME);
      }
    }
    return layers.values().stream().map(FileEntriesLayer.Builder::build).toList();
  }

  private Layer layerOf(String path) {
    if (path.startsWith(Image.JAVA + "/")) {
      return Layer.JAVA;
    }
    if (path.startsWith(Image.HOME + "/lib/") && !path.endsWith("-" + version + ".jar")) {
      return Layer.LIBRARIES;
    }
    return Stream.of(Image.HOME, "usr/local/", Image.STORE.workingDirectory())
            .anyMatch(path::startsWith)
        ? Layer.PROGRAMS
        : Layer.SYSTEM;
  }

  /// Root owns all files and any user may read them. The directories that are added explicitly are
  /// writable.
  private static FilePermissions permissions(Path file) {
    if (Files.isDirectory(file)) {
      return FilePermissions.fromOctalString("777");
    }
    return FilePermissions.fromOctalString(Files.isExecutable(file) ? "755" : "644");
  }
}
