package io.kvorum.localkube.api;

import java.io.IOException;
import org.slf4j.event.Level;

/// The API server rejected a request, or did not answer it.
public final class ApiException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  private static final int NO_ANSWER = 0;

  private final int status;

  ApiException(int status, String message) {
    super(message);
    this.status = status;
  }

  ApiException(String message, IOException cause) {
    super(message, cause);
    this.status = NO_ANSWER;
  }

  /// The level at which to log a failure that is retried. If the API server has exited, that has
  /// been reported, and every retry would push the report further off the screen.
  public static Level levelOf(RuntimeException failure) {
    return failure instanceof ApiException rejected && rejected.status == NO_ANSWER
        ? Level.DEBUG
        : Level.WARN;
  }

  boolean isNotFound() {
    return status == 404;
  }

  /// Whether the object exists already, or has changed since it was read.
  boolean isConflict() {
    return status == 409;
  }
}
