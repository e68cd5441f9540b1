package io.kvorum.node.core.log;

import java.nio.ByteBuffer;

/// An open file of the log. Until `sync` returns, each sector written and each change of the size
/// may or may not survive a power loss, independently of one another.
///
/// Every method throws `DiskFailedException` (or its `DiskFullException`) naming operation and
/// path.
public interface SegmentFile {

  /// The name within the directory.
  String name();

  /// The path to show in messages.
  String path();

  long size();

  /// Writes all remaining bytes at the offset; the file grows as needed.
  void write(long offset, ByteBuffer bytes);

  /// Reads from the offset until the buffer is full or the file ends. Returns the number of bytes
  /// read.
  int read(long offset, ByteBuffer into);

  /// Makes every byte written so far, and the file's size, durable.
  void sync();

  void truncate(long size);

  void close();
}
