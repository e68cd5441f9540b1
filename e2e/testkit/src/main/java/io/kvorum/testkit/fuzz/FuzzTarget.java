package io.kvorum.testkit.fuzz;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.kvorum.testkit.Effort;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.reflect.Method;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.platform.commons.support.ReflectionSupport;

/// The parsers of one input format. No input may get an undocumented error from them, or cost much
/// time or memory. An input's first byte selects the parser: `a` is the first.
public abstract class FuzzTarget {

  /// The limits of one input of a few kilobytes. Garbage counts too.
  private static final long MAX_ALLOCATED_BYTES = 128 << 20;

  private static final long MAX_CPU_NANOS = 2_000_000_000;

  /// Unlike a length, a separator survives the mutation of a part.
  private static final String SEPARATOR = "\n~~\n";

  private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

  private List<FuzzedParser> parsers = List.of();

  /// Add new parsers at the end, or the saved findings go to the wrong one.
  protected abstract List<FuzzedParser> parsers() throws Exception;

  @TestFactory
  protected final Stream<DynamicTest> seedsAndFindings_pass() throws Exception {
    return load().entrySet().stream()
        .map(input ->
            DynamicTest.dynamicTest(
                input.getKey(), () -> replay(input.getKey(), input.getValue())));
  }

  @Test
  @Tag("fuzz")
  @Tag("nightly")
  protected final void fuzzing_findsNothing() throws IOException {
    Jazzer.fuzz(getClass(), Integer.getInteger("fuzz.seconds", Effort.choose(10, 600)));
  }

  /// Creates the parsers, and returns their seeds and past findings by name.
  final Map<String, byte[]> load() throws Exception {
    parsers = parsers();
    var inputs = new LinkedHashMap<String, byte[]>();
    for (int i = 0; i < parsers.size(); i++) {
      addTo(inputs, "seed-", (char) ('a' + i), parsers.get(i).seeds);
      addTo(inputs, "finding-", (char) ('a' + i), parsers.get(i).findings);
    }
    Path saved = Path.of("src/test/resources/fuzz", getClass().getSimpleName());
    try (Stream<Path> files = Files.exists(saved) ? Files.list(saved) : Stream.empty()) {
      for (Path file : files.sorted().toList()) {
        inputs.put("finding-" + file.getFileName(), Files.readAllBytes(file));
      }
    }
    return inputs;
  }

  private static void addTo(
      Map<String, byte[]> inputs, String prefix, char parser, List<byte[]> bodies) {
    for (int i = 0; i < bodies.size(); i++) {
      inputs.put(prefix + parser + i, tagged(parser, bodies.get(i)));
    }
  }

  private void replay(String name, byte[] input) throws Throwable {
    if (name.startsWith("seed-")) {
      parserOf(input).reader.accept(untagged(input));
    } else {
      check(input);
    }
  }

  final void check(byte[] input) throws Throwable {
    // The first run may have loaded classes, so only the cost of a second one counts.
    if (input.length > 0 && !run(input).isSmall()) {
      assertThat(run(input)).matches(Cost::isSmall, "is within the limits");
    }
  }

  private record Cost(long cpuNanos, long allocatedBytes) {
    boolean isSmall() {
      return cpuNanos <= MAX_CPU_NANOS && allocatedBytes <= MAX_ALLOCATED_BYTES;
    }
  }

  private Cost run(byte[] input) throws Throwable {
    long nanos = THREADS.getCurrentThreadCpuTime();
    long bytes = THREADS.getCurrentThreadAllocatedBytes();
    parserOf(input).read(untagged(input));
    return new Cost(
        THREADS.getCurrentThreadCpuTime() - nanos,
        THREADS.getCurrentThreadAllocatedBytes() - bytes);
  }

  private FuzzedParser parserOf(byte[] input) {
    return parsers.get(Math.floorMod(input[0] - 'a', parsers.size()));
  }

  /// Puts one byte in front.
  protected static byte[] tagged(int tag, byte[] body) {
    return ByteBuffer.allocate(1 + body.length).put((byte) tag).put(body).array();
  }

  protected static byte[] untagged(byte[] input) {
    return Arrays.copyOfRange(input, 1, input.length);
  }

  /// Makes one input of several messages, pages or files.
  protected static byte[] join(List<byte[]> parts) {
    return parts.stream()
        .map(part -> new String(part, ISO_8859_1))
        .collect(Collectors.joining(SEPARATOR))
        .getBytes(ISO_8859_1);
  }

  /// The parts of such an input that are not empty.
  protected static List<byte[]> split(byte[] input) {
    return Stream.of(new String(input, ISO_8859_1).split(SEPARATOR, -1))
        .filter(part -> !part.isEmpty())
        .map(part -> part.getBytes(ISO_8859_1))
        .toList();
  }

  /// Removes the zeros at the end of a page or file, so that mutations hit its content.
  protected static byte[] unpadded(byte[] bytes) {
    int end = bytes.length;
    while (end > 1 && bytes[end - 1] == 0) {
      end--;
    }
    return Arrays.copyOf(bytes, end);
  }

  /// A method that is not visible from the target's package. The type is relative to `io.kvorum`.
  protected static Method method(String type, String name, Class<?>... parameters)
      throws ReflectiveOperationException {
    return Class.forName("io.kvorum." + type).getDeclaredMethod(name, parameters);
  }

  /// Calls such a method, which must be static, and throws what it throws.
  protected static Object call(Method method, Object... arguments) {
    return Objects.requireNonNull(ReflectionSupport.invokeMethod(method, null, arguments));
  }

  /// A file for a parser that reads only files.
  protected static Path temporaryFile() throws IOException {
    Path file = Files.createTempFile("fuzz", null);
    file.toFile().deleteOnExit();
    return file;
  }
}
