package io.kvorum.operator.kubectl;

/// Why a command cannot go on, in words for its caller.
final class Failure extends RuntimeException {

  private static final long serialVersionUID = 1L;

  Failure(String message) {
    super(message);
  }

  Failure(String message, Throwable cause) {
    super(message, cause);
  }
}
