package io.kvorum.localkube.api;

import java.io.IOException;

/// The API server rejected a request, or did not answer it.
public final class ApiException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  private final int status;

  ApiException(int status, String message) {
    super(message);
    this.status = status;
  }

  ApiException(String message, IOException cause) {
    super(message, cause);
    this.status = 0;
  }

  boolean isNotFound() {
    return status == 404;
  }

  /// Whether the object exists already, or has changed since it was read.
  boolean isConflict() {
    return status == 409;
  }
}
