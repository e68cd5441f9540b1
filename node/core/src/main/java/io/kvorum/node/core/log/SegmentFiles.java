package io.kvorum.node.core.log;

import java.util.List;

/// The directory that holds the log and nothing else. Until `syncDirectory` returns, each creation,
/// rename and removal may or may not survive a power loss.
///
/// Every method throws `DiskFailedException` (or its subclass `DiskFullException`) with the
/// operation and the path.
public interface SegmentFiles {

  /// The path to show in messages.
  String path();

  /// The names of all files, in their natural order.
  List<String> names();

  /// Whether the disk has this much free space, as far as is known.
  default boolean hasRoomFor(long bytes) {
    return true;
  }

  /// Pauses after a full disk had no room for a new file. Returns whether to try again.
  default boolean awaitRoom(DiskFullException full) {
    return false;
  }

  /// Creates an empty file.
  SegmentFile create(String name);

  /// Opens an existing file.
  SegmentFile open(String name);

  /// Renames the file. The new name must be unused, and `file.name()` returns it afterwards.
  void rename(SegmentFile file, String name);

  /// Closes the file and removes its name.
  void remove(SegmentFile file);

  /// Makes every creation, renaming and removal so far durable.
  void syncDirectory();
}
