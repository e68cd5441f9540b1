package io.kvorum.suite.walkthroughs;

import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Three machines that use a package's service unit and environment file, with API v2.
@Timeout(600)
@Tag("store")
final class EnvironmentFileWalkthroughIT {

  @Test
  void everyCommand_printsWhatTheDocumentShows(@TempDir Path directory) throws Exception {
    Walkthrough.run("environment-file.txt", directory);
  }
}
