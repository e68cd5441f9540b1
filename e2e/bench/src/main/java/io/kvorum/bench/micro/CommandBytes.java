package io.kvorum.bench.micro;

import io.kvorum.node.core.kv.codec.CommandCodec;
import io.kvorum.node.core.kv.model.Command;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.State;

/// Encodes and decodes a put as a log entry.
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
public class CommandBytes {

  private final Command put = Puts.put(1);
  private final byte[] entry = Puts.entry(1);

  @Benchmark
  public byte[] encode() {
    return CommandCodec.encode(1, put);
  }

  @Benchmark
  public Command decode() {
    return CommandCodec.decode(entry);
  }
}
