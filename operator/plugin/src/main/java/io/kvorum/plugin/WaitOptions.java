package io.kvorum.plugin;

import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/// The flags of a command that creates an object and follows it.
final class WaitOptions {

  private static final Duration DEFAULT_TIMEOUT = Duration.ofMinutes(15);

  @Option(
      names = "--wait",
      arity = "0..1",
      paramLabel = "true|false",
      fallbackValue = "true",
      description = "Wait for the operation to finish. Use --wait=false to return immediately.")
  boolean waitForEnd = true;

  @Option(
      names = "--timeout",
      paramLabel = "DURATION",
      converter = OperationCommand.Span.class,
      description = "How long to wait, such as 90s or 1h. Default: 15m.")
  @Nullable Duration timeout;

  /// The time at which a wait that begins now ends.
  Instant limit() {
    return Instant.now().plus(Objects.requireNonNullElse(timeout, DEFAULT_TIMEOUT));
  }
}
