package io.kvorum.localkube.apiserver;

import java.nio.file.Path;
import java.util.Optional;

/// Locates the log files of containers.
public interface PodLogs {

  /// The log of a container's current or latest run, or of the previous run.
  Optional<Path> file(String namespace, String pod, String container, boolean previous);

  /// Whether the process that writes the log is still running.
  boolean growing(String namespace, String pod, String container);
}
