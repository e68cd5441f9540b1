package io.kvorum.node.server.api;

import io.kvorum.node.transport.rpc.ApiError;

/// Carries an [ApiError] through a future.
public final class CallFailedException extends RuntimeException {
  private static final long serialVersionUID = 1L;
  private final ApiError error;

  public CallFailedException(ApiError error) {
    super(error.text(), null, false, false);
    this.error = error;
  }

  public ApiError error() {
    return error;
  }

  /// Returns the [ApiError] among the causes of a failure, or a timeout if there is none.
  public static ApiError errorOf(Throwable failure) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof CallFailedException failed) {
        return failed.error();
      }
    }
    return ApiError.TIMED_OUT;
  }
}
