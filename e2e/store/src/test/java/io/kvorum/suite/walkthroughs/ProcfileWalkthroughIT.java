package io.kvorum.suite.walkthroughs;

import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// A cluster on one machine, started by a Procfile and then by three commands. A fourth member
/// joins and leaves.
@Timeout(600)
@Tag("store")
final class ProcfileWalkthroughIT {

  @Test
  void everyCommand_printsWhatTheDocumentShows(@TempDir Path directory) throws Exception {
    Walkthrough.run("procfile.txt", directory);
  }
}
