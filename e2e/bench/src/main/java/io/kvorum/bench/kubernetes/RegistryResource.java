package io.kvorum.bench.kubernetes;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ThreadLocalRandom;

/// A kind of Kubernetes object, with the keys and values that the API server stores for it.
enum RegistryResource {
  LEASES("/registry/leases/", KubernetesModel.LEASE_BYTES),
  NODES("/registry/minions/", KubernetesModel.NODE_BYTES),
  PODS("/registry/pods/", KubernetesModel.POD_BYTES),
  EVENTS("/registry/events/", KubernetesModel.EVENT_BYTES);

  /// The API server has no watch cache for events.
  static final List<RegistryResource> WATCHED = List.of(LEASES, NODES, PODS);

  /// Multiplying by an odd number gives each object a name of its own. Objects that are written one
  /// after the other are then far apart in the store, as with generated names.
  private static final long SCATTER = 0x9E3779B97F4A7C15L;

  /// Values are slices of these bytes, so they cost nothing to make and do not compress.
  private static final byte[] NOISE = new byte[4 << 20];

  static {
    new Random(1).nextBytes(NOISE);
  }

  private final String prefix;
  private final int valueBytes;

  RegistryResource(String prefix, int valueBytes) {
    this.prefix = prefix;
    this.valueBytes = valueBytes;
  }

  String prefix() {
    return prefix;
  }

  /// The prefix of the namespace that holds the object with this number.
  String namespacePrefix(long number) {
    return switch (this) {
      case LEASES -> prefix + "kube-node-lease/";
      case NODES -> prefix;
      case PODS, EVENTS -> prefix + "namespace-" + number % KubernetesModel.NAMESPACES + "/";
    };
  }

  ByteString key(long number) {
    return ByteString.copyFromUtf8(
        namespacePrefix(number) + "object-" + HexFormat.of().toHexDigits(number * SCATTER));
  }

  ByteString newValue() {
    int offset = ThreadLocalRandom.current().nextInt(NOISE.length - valueBytes);
    return UnsafeByteOperations.unsafeWrap(NOISE, offset, valueBytes);
  }

  /// The end of the range of a prefix that ends in a slash.
  static ByteString endOf(String prefix) {
    return ByteString.copyFromUtf8(prefix.substring(0, prefix.length() - 1) + "0");
  }
}
