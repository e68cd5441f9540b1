package io.kvorum.launcher;

import java.io.IOException;

/// A failure whose message is written for the user.
final class LauncherException extends IOException {

  LauncherException(String message) {
    super(message);
  }
}
