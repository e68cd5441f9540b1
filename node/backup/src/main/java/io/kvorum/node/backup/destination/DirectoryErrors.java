package io.kvorum.node.backup.destination;

import io.kvorum.node.backup.destination.DestinationException.Kind;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.util.Locale;

/// Explains the failures of a directory.
final class DirectoryErrors {

  private DirectoryErrors() {}

  static DestinationException explain(String operation, String uri, IOException failure) {
    String words = words(failure);
    String text = words.toLowerCase(Locale.ROOT);
    String message = "cannot %s %s: %s; ".formatted(operation, uri, words);
    if (text.contains("no space left") || text.contains("quota exceeded")) {
      return new DestinationException(
          Kind.FULL, message + "enlarge the volume, or keep fewer backups", failure);
    }
    if (failure instanceof AccessDeniedException
        || text.contains("read-only file system")
        || text.contains("not permitted")) {
      return new DestinationException(
          Kind.ACCESS_DENIED, message + "check the directory's owner, mode and mount", failure);
    }
    if (text.contains("not a directory") || text.contains("is a directory")) {
      return new DestinationException(
          Kind.ACCESS_DENIED, message + "check the destination's path", failure);
    }
    return new DestinationException(
        Kind.UNAVAILABLE, message + "check the volume that holds the directory", failure);
  }

  /// Returns whether a file is immutable, as after `chattr +i` or on a write-once volume.
  static boolean isLocked(IOException failure) {
    return words(failure).contains("Operation not permitted");
  }

  /// Java leaves out the system's words where the exception's class stands for them.
  private static String words(IOException failure) {
    return switch (failure) {
      case AccessDeniedException denied -> denied.getFile() + ": Permission denied";
      case FileAlreadyExistsException taken -> taken.getFile() + ": Not a directory";
      default -> String.valueOf(failure.getMessage());
    };
  }
}
