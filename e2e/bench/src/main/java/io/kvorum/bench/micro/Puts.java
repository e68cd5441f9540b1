package io.kvorum.bench.micro;

import io.kvorum.node.core.kv.codec.CommandCodec;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Command;
import java.util.Random;

/// The puts that all microbenchmarks use: 8-byte keys and 256-byte values.
public final class Puts {

  private static final int VALUE_BYTES = 256;
  private static final Bytes VALUE = value();

  private Puts() {}

  private static Bytes value() {
    byte[] value = new byte[VALUE_BYTES];
    new Random(1).nextBytes(value);
    return Bytes.wrap(value);
  }

  static Bytes key(long number) {
    return Bytes.utf8("%08d".formatted(number));
  }

  static Command.Put put(long key) {
    return Command.Put.of(key(key), VALUE);
  }

  /// The put encoded as a log entry.
  static byte[] entry(long key) {
    return CommandCodec.encode(key + 1, put(key));
  }
}
