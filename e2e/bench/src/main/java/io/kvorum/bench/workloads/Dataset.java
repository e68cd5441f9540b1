package io.kvorum.bench.workloads;

import static io.kvorum.bench.workloads.Dimension.COMPRESSIBLE;
import static io.kvorum.bench.workloads.Dimension.KEY;
import static io.kvorum.bench.workloads.Dimension.KEYS;
import static io.kvorum.bench.workloads.Dimension.NEIGHBOUR;
import static io.kvorum.bench.workloads.Dimension.SHUFFLED;
import static io.kvorum.bench.workloads.Dimension.SIMILAR;
import static io.kvorum.bench.workloads.Dimension.SPREAD;
import static io.kvorum.bench.workloads.Dimension.VALUE;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.kvorum.node.proto.etcd.PutRequest;
import java.util.HexFormat;
import java.util.SplittableRandom;

/// The keys and values of a workload. They are slices of two pools, so making one costs little.
record Dataset(Workload workload) {

  static final ByteString START = ByteString.copyFromUtf8("k/");

  /// A key after all others. Ranges include it, and nothing watches or deletes it.
  static final ByteString TAIL = ByteString.copyFromUtf8("k/~");

  static final ByteString END = ByteString.copyFromUtf8("k0");
  static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

  private static final int POOL_BYTES = 64 << 20;
  private static final int WORD_BYTES = 32;
  private static final ByteString RANDOM = pool(false);
  private static final ByteString WORDS = pool(true);

  private static ByteString pool(boolean compressible) {
    var random = new SplittableRandom(0);
    var bytes = new byte[POOL_BYTES];
    random.nextBytes(bytes);
    for (int at = 0; compressible && at < POOL_BYTES; at += WORD_BYTES) {
      System.arraycopy(bytes, random.nextInt(16) * WORD_BYTES, bytes, at, WORD_BYTES);
    }
    return UnsafeByteOperations.unsafeWrap(bytes);
  }

  ByteString key(int index) {
    String digits =
        HexFormat.of().toHexDigits(workload.has(SHUFFLED) ? Integer.reverse(index) : index);
    ByteString number = ByteString.copyFromUtf8(digits);
    ByteString prefix = ByteString.copyFromUtf8("k/0/");
    int padding = workload.get(KEY) - KEY.least;
    return workload.has(SIMILAR)
        ? prefix.concat(slice(0, padding)).concat(number)
        : prefix.concat(number).concat(slice(~index, padding));
  }

  /// One of the keys, at random but the same for the same sequence number.
  ByteString anyKey(int sequence) {
    return key(new SplittableRandom(sequence).nextInt(workload.get(KEYS)));
  }

  ByteString value(int index, long version) {
    var random = new SplittableRandom((version << 32) + index);
    double bytes = workload.get(VALUE) / StrictMath.pow(workload.get(SPREAD), random.nextDouble());
    return slice(random.nextLong(), (int) bytes);
  }

  PutRequest neighbour(int index, long version) {
    return PutRequest.newBuilder()
        .setKey(ByteString.copyFromUtf8("n/" + index))
        .setValue(slice((version << 32) + index, workload.get(NEIGHBOUR)))
        .build();
  }

  private ByteString slice(long seed, int bytes) {
    int from = new SplittableRandom(seed).nextInt(POOL_BYTES - bytes);
    return (workload.has(COMPRESSIBLE) ? WORDS : RANDOM).substring(from, from + bytes);
  }
}
