package io.kvorum.node.transport.internals;

import io.grpc.InternalMetadata;
import io.grpc.Metadata;
import java.util.List;

/// A call's headers as bytes. gRPC's public API replaces bytes outside ASCII, and rejects some
/// names that HTTP allows.
public final class RawMetadata {

  private RawMetadata() {}

  /// Returns unchecked headers. Names and values alternate in the list.
  public static Metadata of(List<byte[]> namesAndValues) {
    return InternalMetadata.newMetadata(namesAndValues.toArray(byte[][]::new));
  }

  /// Returns a key for the bytes of a text header. They are not copied, so do not change them.
  public static Metadata.Key<byte[]> key(String name) {
    return InternalMetadata.keyOf(
        name,
        new InternalMetadata.TrustedAsciiMarshaller<byte[]>() {
          @Override
          public byte[] toAsciiString(byte[] value) {
            return value;
          }

          @Override
          public byte[] parseAsciiString(byte[] serialized) {
            return serialized;
          }
        });
  }
}
