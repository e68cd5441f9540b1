package io.kvorum.node.cli.terminal;

import io.kvorum.node.client.compat.ExitStatus;
import io.kvorum.node.net.process.Halt;
import io.kvorum.node.net.process.Signals;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/// Handles SIGINT and SIGTERM for commands that must clean up. Other commands exit immediately.
public final class ShutdownSignals {

  /// The process exits after this time even if the cleanup is stuck.
  private static final Duration CLEANUP_TIMEOUT = Duration.ofSeconds(10);

  private static final CompletableFuture<ExitStatus> ended = new CompletableFuture<>();
  private static @Nullable Runnable listener;
  private static Duration timeout = CLEANUP_TIMEOUT;
  private static boolean hooked;

  private ShutdownSignals() {}

  /// Runs the listener on a signal, and delays the exit until the command has finished.
  public static void listen(Runnable newListener) {
    listen(newListener, CLEANUP_TIMEOUT);
  }

  /// The same, with a custom timeout.
  public static synchronized void listen(Runnable newListener, Duration newTimeout) {
    listener = newListener;
    timeout = newTimeout;
    if (!hooked) {
      hooked = true;
      Runtime.getRuntime().addShutdownHook(new Thread(ShutdownSignals::interrupted, "interrupts"));
    }
  }

  /// Restores the immediate exit on a signal.
  public static synchronized void ignore() {
    listener = null;
  }

  /// Keeps every exit away from the JVM's own, for the reason in [Halt]. Call it before RocksDB is
  /// used. The listener and the exit codes stay the same.
  public static void skipExitHandlers() {
    Halt.skipExitHandlers();
    Signals.listen(signal -> cleanUpAndHalt(Signals.exitCode(signal)));
  }

  private static void cleanUpAndHalt(int code) {
    interrupted();
    Halt.now(code);
  }

  private static void interrupted() {
    Runnable registered = listener();
    if (registered == null) {
      return;
    }
    registered.run();
    try {
      ExitStatus code = ended.get(timeout().toMillis(), TimeUnit.MILLISECONDS);
      Halt.now(code.number());
    } catch (InterruptedException | ExecutionException | TimeoutException tooLong) {
      return;
    }
  }

  private static synchronized @Nullable Runnable listener() {
    return listener;
  }

  private static synchronized Duration timeout() {
    return timeout;
  }

  /// Lets a listener exit with this code without waiting for the command.
  public static void endWith(ExitStatus code) {
    ended.complete(code);
  }

  /// Exits. If a signal has already started the shutdown, that shutdown uses this code.
  public static void exit(ExitStatus code) {
    ended.complete(code);
    if (Halt.skipsExitHandlers()) {
      cleanUpAndHalt(code.number());
    } else {
      System.exit(code.number());
    }
  }
}
