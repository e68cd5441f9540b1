package io.kvorum.node.etcdformat;

import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.Optional;

/// What tells one tree of API v2 from another.
///
/// @param index that of the tree's last change
/// @param sha256 of all nodes, in hex
/// @param sizeBytes of all nodes
public record V2Summary(long index, String sha256, long sizeBytes) {

  /// Reads all nodes. Empty if there are none.
  public static Optional<V2Summary> of(V2Nodes nodes) {
    MessageDigest digest = BackupFile.sha256();
    try (V2Nodes.Cursor cursor = nodes.open()) {
      byte[] root = cursor.next();
      if (root == null) {
        return Optional.empty();
      }
      long sizeBytes = 0;
      for (byte[] node = root; node != null; node = cursor.next()) {
        digest.update(ByteBuffer.allocate(Integer.BYTES).putInt(node.length).array());
        digest.update(node);
        sizeBytes += node.length;
      }
      return Optional.of(
          new V2Summary(
              V2Nodes.decode(root).modifiedIndex(),
              HexFormat.of().formatHex(digest.digest()),
              sizeBytes));
    }
  }
}
