package io.kvorum.node.etcdformat;

import com.google.protobuf.InvalidProtocolBufferException;
import io.kvorum.node.core.kv.model.V2Node;
import io.kvorum.node.core.kv.v2.V2View;
import io.kvorum.node.core.kv.v2.V2Walk;
import io.kvorum.node.etcdformat.bolt.BoltEntries;
import io.kvorum.node.etcdformat.bolt.BoltFile;
import io.kvorum.node.proto.archive.SavedV2Node;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The tree of API v2 as backups hold it: one encoded `SavedV2Node` after another. It can be read
/// several times, and is never in memory as a whole.
@FunctionalInterface
public interface V2Nodes {

  /// One pass over the nodes.
  interface Cursor extends AutoCloseable {

    /// The next node, or null at the end.
    byte @Nullable [] next();

    @Override
    void close();
  }

  Cursor open();

  default void forEach(Consumer<byte[]> action) {
    try (Cursor nodes = open()) {
      for (byte[] node = nodes.next(); node != null; node = nodes.next()) {
        action.accept(node);
      }
    }
  }

  /// The tree of a view, which must stay open.
  static V2Nodes of(V2View view) {
    return () ->
        new Cursor() {
          private final V2Walk walk = view.walk();

          @Override
          public byte @Nullable [] next() {
            V2Node node = walk.next();
            return node == null ? null : encode(node);
          }

          @Override
          public void close() {
            walk.close();
          }
        };
  }

  /// The tree in a backup file. One that etcd or Kvorum 0.1.0 has written has no nodes.
  static V2Nodes of(BoltFile file) {
    return () ->
        new Cursor() {
          private final BoltEntries rows = file.entries(V2Bucket.NAME);

          @Override
          public byte @Nullable [] next() {
            return rows.next() ? rows.value() : null;
          }

          @Override
          public void close() {
            rows.close();
          }
        };
  }

  private static byte[] encode(V2Node node) {
    return SavedV2Node.newBuilder()
        .setPath(node.path())
        .setDirectory(node.directory())
        .setValue(Objects.requireNonNullElse(node.value(), ""))
        .setCreatedIndex(node.createdIndex())
        .setModifiedIndex(node.modifiedIndex())
        .setExpiration(node.expiration())
        .build()
        .toByteArray();
  }

  static V2Node decode(byte[] node) {
    try {
      SavedV2Node saved = SavedV2Node.parseFrom(node);
      return new V2Node(
          saved.getPath(),
          saved.getDirectory() ? null : saved.getValue(),
          saved.getDirectory(),
          saved.getExpiration(),
          0,
          List.of(),
          saved.getModifiedIndex(),
          saved.getCreatedIndex());
    } catch (InvalidProtocolBufferException e) {
      throw new DamagedBackupException("cannot parse a key of API v2: " + e.getMessage());
    }
  }
}
