package io.kvorum.suite.walkthroughs;

import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Three machines are configured by single-dash flags. A member is added through the cluster API,
/// and then removed.
@Timeout(600)
@Tag("store")
final class StaticClusterWalkthroughIT {

  @Test
  void everyCommand_printsWhatTheDocumentShows(@TempDir Path directory) throws Exception {
    Walkthrough.run("static-cluster.txt", directory);
  }
}
