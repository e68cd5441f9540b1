package io.kvorum.suite.walkthroughs;

import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Two machines are configured by YAML files. A third joins with flags, and the second leaves.
@Timeout(600)
@Tag("store")
final class ConfigFileWalkthroughIT {

  @Test
  void everyCommand_printsWhatTheDocumentShows(@TempDir Path directory) throws Exception {
    Walkthrough.run("config-file.txt", directory);
  }
}
