package io.kvorum.node.transport.rpc;

import io.grpc.Codec;
import io.grpc.DecompressorRegistry;

/// Accepts no compression. Two compressed kilobytes could be two megabytes of work.
public final class NoCompression {
  public static final DecompressorRegistry MESSAGES =
      DecompressorRegistry.emptyInstance().with(Codec.Identity.NONE, false);

  private NoCompression() {}
}
