package io.kvorum.localkube.apiserver;

import java.nio.file.Path;
import java.util.Optional;

/// Locates the log files of containers.
public interface PodLogs {

  /// The output of the running or latest process of a container, or of the one before.
  Optional<Path> file(String namespace, String pod, String container, boolean previous);

  /// True while the process that writes the file runs.
  boolean growing(String namespace, String pod, String container);
}
