package io.kvorum.bench.faults;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Path;
import java.util.Map;
import java.util.SortedMap;

/// A running `goclient faults`. It bounds its own waits.
final class GoClient implements AutoCloseable {

  /// What the client has seen.
  ///
  /// @param badSeconds the number of slow or failed calls, by the second of their start
  /// @param failures the number of failed calls, by message
  record Experience(
      SortedMap<Integer, Integer> badSeconds,
      Map<String, Integer> failures,
      boolean lostLock,
      int appliedTwice) {}

  private static final ObjectMapper JSON = new ObjectMapper();

  private final Process process;
  private final Path log;

  /// Returns when the client is connected and holds its lock.
  GoClient(Path program, String endpoint, Path log) throws IOException {
    this.log = log;
    process =
        new ProcessBuilder("setsid", program.toString(), "faults", endpoint)
            .redirectError(Redirect.to(log.toFile()))
            .start();
    String _ = readLine();
  }

  void startCalls(int seconds) throws IOException {
    process.getOutputStream().write((seconds + "\n").getBytes(UTF_8));
    process.getOutputStream().close();
  }

  /// Waits until the store serves the client again.
  Experience experience() throws IOException {
    return JSON.readValue(readLine(), Experience.class);
  }

  private String readLine() throws IOException {
    String line = process.inputReader(UTF_8).readLine();
    if (line == null) {
      throw new IOException("the Go client has ended; see " + log);
    }
    return line;
  }

  @Override
  public void close() {
    process.destroyForcibly();
  }
}
