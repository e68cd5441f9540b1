package io.kvorum.images;

import java.io.IOException;

/// A reason to give up, in words for the person who ran the command.
final class Failure extends IOException {

  private static final long serialVersionUID = 1L;

  Failure(String message) {
    super(message);
  }

  Failure(String message, Throwable cause) {
    super(message, cause);
  }
}
