package io.kvorum.images;

import java.io.IOException;

/// A build failure whose message is written for the user.
final class ImageBuildException extends IOException {

  private static final long serialVersionUID = 1L;

  ImageBuildException(String message) {
    super(message);
  }

  ImageBuildException(String message, Throwable cause) {
    super(message, cause);
  }
}
