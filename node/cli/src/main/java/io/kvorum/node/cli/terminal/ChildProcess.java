package io.kvorum.node.cli.terminal;

import com.google.protobuf.ByteString;
import io.kvorum.node.client.compat.ClientFailure;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Map;

/// Runs a user's command and forwards its output to the console.
public final class ChildProcess {

  private static final int BUFFER_BYTES = 8 << 10;

  private ChildProcess() {}

  /// The program does not exist or is not executable.
  public static final class CannotStart extends Exception {
    private static final long serialVersionUID = 1;

    CannotStart(IOException cause) {
      super(cause);
    }
  }

  /// Runs the command with additional environment variables and returns its exit code.
  public static int run(List<String> command, Map<String, String> environment, Console console)
      throws CannotStart, ClientFailure, IOException {
    var builder = new ProcessBuilder(command);
    restoreLocale(builder.environment());
    builder.environment().putAll(environment);
    console.output().flush();
    Process process;
    try {
      process = builder.start();
    } catch (IOException e) {
      throw new CannotStart(e);
    }
    try {
      // The command gets no input.
      process.getOutputStream().close();
      Thread errors =
          Thread.ofVirtual().start(() -> copyErrors(process.getErrorStream(), console.errors()));
      copy(process.getInputStream(), console.output());
      int exitCode = process.waitFor();
      errors.join();
      return exitCode;
    } catch (InterruptedException e) {
      throw ClientFailure.interrupted();
    } finally {
      process.destroy();
    }
  }

  private static void copy(InputStream from, ConsoleOutput to) throws IOException {
    var buffer = new byte[BUFFER_BYTES];
    for (int n = from.read(buffer); n >= 0; n = from.read(buffer)) {
      to.verbatim(ByteString.copyFrom(buffer, 0, n));
      to.flush();
    }
  }

  private static void copyErrors(InputStream from, ConsoleOutput to) {
    try {
      copy(from, to);
    } catch (IOException closed) {
      // Stderr is closed. The exit code still reports the result.
      return;
    }
  }

  /// The launcher sets `LC_ALL` for the JVM only.
  private static void restoreLocale(Map<String, String> environment) {
    String original = environment.remove("KVORUM_CALLER_LC_ALL");
    if (original != null) {
      environment.compute("LC_ALL", (_, _) -> original.isEmpty() ? null : original);
    }
  }
}
