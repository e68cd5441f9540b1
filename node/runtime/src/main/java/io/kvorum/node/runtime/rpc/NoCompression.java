package io.kvorum.node.runtime.rpc;

import io.grpc.Codec;
import io.grpc.DecompressorRegistry;

/// Messages come as they are, as with etcd: two kilobytes of a compressed one may be two megabytes
/// of work.
public final class NoCompression {
  public static final DecompressorRegistry MESSAGES =
      DecompressorRegistry.emptyInstance().with(Codec.Identity.NONE, false);

  private NoCompression() {}
}
