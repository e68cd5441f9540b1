package io.kvorum.node.backup.destination;

import java.io.InputStream;
import java.time.Duration;
import java.util.List;

/// A place for objects that are written once. Names are relative, with `/` between their parts.
///
/// Every method throws [DestinationException] when the place fails, after any retries that could
/// help. So do the streams of [#read].
public interface Destination extends AutoCloseable {

  /// Returns the address of an object, such as `s3://bucket/prefix/name` or
  /// `file:///directory/name`. The empty name gives the address of the destination itself.
  String uri(String name);

  /// Creates an object from a stream of unknown length, in bounded memory. The object appears whole
  /// or not at all, and never replaces another.
  ///
  /// The stream is read to its end and is not closed. Its failure aborts the object and is thrown
  /// again, an `IOException` as `UncheckedIOException`.
  ///
  /// @return whether the object now has this content; false if the name was taken by other content
  boolean create(String name, InputStream content);

  /// The most that [#create] can take.
  default long maxObjectBytes() {
    return Long.MAX_VALUE;
  }

  /// Opens an object. The stream resumes after a broken connection.
  ///
  /// @throws DestinationException of the kind `MISSING` if there is no such object
  InputStream read(String name);

  /// Returns the objects whose names start with `prefix`, at any depth, sorted by name.
  List<StoredObject> list(String prefix);

  /// Returns the names of the directories at the top. Some may hold no object.
  List<String> directories();

  /// Deletes an object. One that is missing counts as deleted.
  ///
  /// @return false if the object is locked against deletion
  boolean delete(String name);

  /// Removes the unfinished uploads that killed writers left below a prefix, over `olderThan` ago.
  void abortUploads(String prefix, Duration olderThan);

  @Override
  void close();
}
