package io.kvorum.localkube.cluster;

import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;

/// The option `--state-dir`, which several commands share.
public final class StateOption {

  @Option(
      names = "--state-dir",
      paramLabel = "DIR",
      scope = ScopeType.INHERIT,
      description =
          "State directory (default: $KVORUM_STATE_DIR, or .kvorum next to the launcher).")
  private @Nullable Path stateDir;

  /// The directory, which may not exist yet.
  public StateDir directory() {
    Path chosen = stateDir;
    if (chosen == null) {
      String named = System.getenv("KVORUM_STATE_DIR");
      chosen = named == null || named.isEmpty() ? root().resolve(".kvorum") : Path.of(named);
    }
    return new StateDir(chosen.toAbsolutePath().normalize());
  }

  /// The project's root directory, which the launcher passes in.
  public static Path root() {
    return Path.of(System.getProperty("kvorum.root", "")).toAbsolutePath().normalize();
  }
}
