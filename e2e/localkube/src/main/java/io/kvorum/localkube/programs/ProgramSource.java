package io.kvorum.localkube.programs;

import java.io.IOException;
import java.nio.file.Path;
import java.util.function.Consumer;

/// One way to get the programs.
interface ProgramSource {

  /// Puts the programs into the empty directory `programs`, and writes nowhere else but in
  /// `scratch`.
  ///
  /// @throws IOException with a message that says what was tried
  void fetch(Path programs, Path scratch, Consumer<String> progress)
      throws IOException, InterruptedException;
}
