package io.kvorum.images;

import java.io.IOException;

/// A reason to give up, in words for the person who ran the command.
final class ImageBuildException extends IOException {

  private static final long serialVersionUID = 1L;

  ImageBuildException(String message) {
    super(message);
  }

  ImageBuildException(String message, Throwable cause) {
    super(message, cause);
  }
}
