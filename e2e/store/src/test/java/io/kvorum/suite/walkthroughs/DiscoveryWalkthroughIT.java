package io.kvorum.suite.walkthroughs;

import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Members find each other through a discovery token, in another cluster or at a discovery service.
@Timeout(600)
@Tag("store")
final class DiscoveryWalkthroughIT {

  @Test
  void everyCommand_printsWhatTheDocumentShows(@TempDir Path directory) throws Exception {
    Walkthrough.run("discovery.txt", directory);
  }

  @Test
  void byAService_printsWhatTheDocumentShows(@TempDir Path directory) throws Exception {
    Walkthrough.run("discovery-service.txt", directory);
  }
}
