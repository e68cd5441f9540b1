package io.kvorum.node.transport.process;

import io.kvorum.node.config.ExitCode;
import io.kvorum.node.config.StartFailure;
import io.kvorum.node.net.process.Halt;
import io.kvorum.node.net.process.Signals;
import io.kvorum.node.transport.logging.Logs;
import java.lang.invoke.MethodHandle;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

/// Exits the process without depending on any other thread.
///
/// It calls `_exit` directly; [Halt] says why. Everything that must be durable is already on disk.
public final class ProcessExit {

  private static final Logger LOG = LoggerFactory.getLogger("node");

  /// The time limit for a graceful shutdown. It is below Kubernetes' default grace period of 30 s.
  private static final long CLOSING_NANOS = TimeUnit.SECONDS.toNanos(25);

  /// How long an exit waits for a slow reader of the log. A failure's reason gets longer.
  private static final long FINAL_LOG_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(1);

  /// Set for a JVM that writes an AOT cache during its normal exit. `_exit` is still looked up, so
  /// that the cache includes the lookup.
  private static final String JVM_ENDS = "kvorum.jvm-ends";

  /// Kubernetes shows the last 2,048 bytes of a failed container's log. The whole line must fit.
  private static final int MAX_REASON_LENGTH = 1_200;

  private static final int RESERVE_BYTES = 1 << 20;

  private ProcessExit() {}

  /// Sets the handler of uncaught failures. A full heap leaves it no room to log or even to exit,
  /// so some is set aside. If it fails anyway, the process ends.
  public static void onUncaught(Consumer<Throwable> handler) {
    var reserve = new AtomicReference<byte @Nullable []>(new byte[RESERVE_BYTES]);
    Thread.setDefaultUncaughtExceptionHandler((_, failure) -> {
      reserve.set(null);
      try {
        handler.accept(failure);
      } catch (OutOfMemoryError _) {
        exit(ExitCode.OUT_OF_MEMORY.code());
      } catch (Throwable _) {
        exit(ExitCode.INTERNAL.code());
      }
    });
  }

  /// Ends the process at once, with the exit code of a signal.
  public static void bySignal(int signal) {
    now(Signals.exitCode(signal));
  }

  /// Logs the signal as the reason to stop, with etcd's message.
  public static void logSignal(int number) {
    LOG.atInfo()
        .addKeyValue("signal", number == Signals.SIGINT ? "interrupt" : "terminated")
        .log("received signal; shutting down");
  }

  /// Bounds the graceful stop that a first signal asks for. A second signal stops at once.
  public static void onStopSignal(boolean first, int signal) {
    if (!first) {
      now(Signals.exitCode(signal), "received a second signal; stopping immediately");
    }
    atLatest(ExitCode.FATAL);
  }

  /// Ends the log with one short line that says why the process ends and what to do. It also sets
  /// an exit deadline, so that nothing can block the exit, not even a stalled log reader.
  public static ExitCode logReason(StartFailure failure) {
    atLatest(failure.exitCode());
    Logs.endWith(() -> writeReason(failure));
    return failure.exitCode();
  }

  /// Only writes the line of [#logReason], for a member whose end is not that of the process.
  public static void writeReason(StartFailure failure) {
    ExitCode code = failure.exitCode();
    String why = String.valueOf(failure.getMessage()).replaceAll("\\s+", " ");
    if (failure.getCause() != null) {
      LOG.error("stopping because of an error", failure.getCause());
    }
    LoggingEventBuilder line = LOG.atError().addKeyValue("exit-code", code.code());
    if (code.code() != 0) {
      line = line.addMarker(Logs.FATAL);
    }
    (code.remedy().isEmpty() ? line : line.addKeyValue("what-to-do", code.remedy()))
        .log(why.substring(0, Math.min(why.length(), MAX_REASON_LENGTH)));
  }

  /// Ends the process as soon as the log is written.
  public static void now(int code) {
    Logs.flush(FINAL_LOG_TIMEOUT_NANOS, CLOSING_NANOS);
    exit(code);
  }

  private static void exit(int code) {
    try {
      MethodHandle exit = Halt.exitFunction();
      if (!Boolean.getBoolean(JVM_ENDS)) {
        exit.invokeExact(code);
      }
    } catch (Throwable unavailable) {
      // The function is missing, or there is no memory to look it up. Fall back to halt.
      LOG.warn("the JVM ends this process", unavailable);
      Logs.flush(FINAL_LOG_TIMEOUT_NANOS, 0);
    } finally {
      Runtime.getRuntime().halt(code);
    }
  }

  /// Logs the reason and exits, even if the log is stuck.
  static void now(int code, String why) {
    try {
      LOG.warn(why);
      Logs.flush(FINAL_LOG_TIMEOUT_NANOS, 0);
    } finally {
      exit(code);
    }
  }

  /// Exits with this code if the process is still running after the shutdown time limit.
  private static void atLatest(ExitCode code) {
    long deadline = System.nanoTime() + CLOSING_NANOS;
    Thread.ofPlatform()
        .daemon()
        .name("stop-watch")
        .start(() -> {
          while (System.nanoTime() - deadline < 0) {
            LockSupport.parkNanos(deadline - System.nanoTime());
          }
          now(code.code(), "graceful shutdown took too long; stopping immediately");
        });
  }
}
