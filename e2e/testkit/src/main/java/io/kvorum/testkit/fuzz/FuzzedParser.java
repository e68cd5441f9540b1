package io.kvorum.testkit.fuzz;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.function.ThrowingConsumer;

/// A parser under test, with its documented errors and the inputs that fuzzing starts from.
public final class FuzzedParser {

  final ThrowingConsumer<byte[]> reader;
  final List<byte[]> seeds = new ArrayList<>();
  final List<byte[]> findings = new ArrayList<>();
  private final List<Class<?>> errors;

  private FuzzedParser(ThrowingConsumer<byte[]> reader, Class<?>... errors) {
    this.reader = reader;
    this.errors = List.of(errors);
  }

  /// A parser of bytes that may throw these errors, and no others.
  public static FuzzedParser ofBytes(ThrowingConsumer<byte[]> reader, Class<?>... errors) {
    return new FuzzedParser(reader, errors);
  }

  /// The same for UTF-8 text.
  public static FuzzedParser ofText(ThrowingConsumer<String> reader, Class<?>... errors) {
    return ofBytes(bytes -> reader.accept(new String(bytes, UTF_8)), errors);
  }

  /// Adds valid inputs. The gate fails if one gets an error, because fuzzing would not get far.
  public FuzzedParser seeds(byte[]... inputs) {
    seeds.addAll(List.of(inputs));
    return this;
  }

  public FuzzedParser seeds(String... inputs) {
    Stream.of(inputs).forEach(input -> seeds.add(input.getBytes(UTF_8)));
    return this;
  }

  /// Adds inputs that once broke the parser.
  public FuzzedParser findings(String... inputs) {
    Stream.of(inputs).forEach(input -> findings.add(input.getBytes(UTF_8)));
    return this;
  }

  void read(byte[] input) throws Throwable {
    try {
      reader.accept(input);
    } catch (Throwable thrown) {
      if (errors.stream().noneMatch(error -> error.isInstance(thrown))) {
        throw thrown;
      }
    }
  }
}
