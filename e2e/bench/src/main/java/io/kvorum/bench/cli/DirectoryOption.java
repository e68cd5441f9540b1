package io.kvorum.bench.cli;

import io.kvorum.testkit.ProjectRoot;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/// The option `--dir`.
final class DirectoryOption {

  @Option(names = "--dir", description = "Directory for the clusters' data. Default: target/bench.")
  @Nullable Path directory;

  Path path() {
    return directory != null
        ? directory.toAbsolutePath()
        : ProjectRoot.find().resolve("target/bench");
  }
}
