package io.kvorum.node.backup.destination;

import com.google.common.hash.HashCode;
import com.google.common.hash.Hashing;
import com.google.common.hash.HashingInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;

/// The content of a new object. If its name turns out to be taken, the content can still be
/// compared with the stored one: a library may have repeated a write whose answer was lost.
final class HashedContent {

  private final HashingInputStream content;

  HashedContent(InputStream content) {
    this.content = new HashingInputStream(Hashing.sha256(), content);
  }

  /// Returns the next bytes. They are fewer than `length` only at the end.
  byte[] next(int length) {
    try {
      return content.readNBytes(length);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /// Reads the rest, and returns whether the object of this name has the same content.
  boolean isStoredIn(Destination destination, String name) {
    try {
      HashCode own = hash();
      try (InputStream stored = destination.read(name)) {
        return own.equals(new HashedContent(stored).hash());
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private HashCode hash() throws IOException {
    content.transferTo(OutputStream.nullOutputStream());
    return content.hash();
  }
}
