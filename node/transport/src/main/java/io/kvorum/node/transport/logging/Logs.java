package io.kvorum.node.transport.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxy;
import ch.qos.logback.core.UnsynchronizedAppenderBase;
import ch.qos.logback.core.encoder.Encoder;
import io.kvorum.node.config.NodeConfig;
import io.kvorum.node.config.StartFailure;
import io.kvorum.node.net.background.BackgroundFailures;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.logging.LogManager;
import org.slf4j.LoggerFactory;
import org.slf4j.Marker;
import org.slf4j.bridge.SLF4JBridgeHandler;
import org.slf4j.helpers.BasicMarkerFactory;

/// Configures logging from the flags. Nothing is logged before that.
public final class Logs {

  /// Gives a line the level `fatal`, which SLF4J lacks. Start scripts wait for it.
  public static final Marker FATAL = new BasicMarkerFactory().getMarker("FATAL");

  static final List<String> LIBRARIES = List.of("io.grpc", "io.netty");

  /// These loggers warn with a stack trace about things that any client can repeat at will:
  /// disconnecting during a response, or sending an oversized or unknown-compressed message.
  public static final List<String> NOISY =
      List.of(
          "io.grpc.netty.NettyServerHandler",
          "io.grpc.netty.NettyServerStream",
          "io.grpc.internal.AbstractServerStream",
          // Logs every failed lookup. The caller already logs it once.
          "io.grpc.internal.ManagedChannelImpl");

  /// Netty and gRPC catch what their tasks and handlers throw, and tell only these loggers.
  static final List<String> TASK_FAILURES =
      List.of(
          "io.grpc.internal.SerializeReentrantCallsDirectExecutor",
          "io.netty.util.concurrent.AbstractEventExecutor",
          "io.netty.util.concurrent.GlobalEventExecutor",
          "io.netty.util.concurrent.DefaultPromise");

  private static final String JOURNAL = "systemd/journal";
  private static final String JOURNAL_SOCKET = "/run/systemd/journal/socket";

  private static final List<LogQueue> QUEUES = new CopyOnWriteArrayList<>();

  private static volatile List<Output> outputs = List.of();

  /// Guards the two fields below. Nobody holds it while waiting for an output.
  private static final ReentrantLock ORDER = new ReentrantLock();

  /// Set for the threads whose lines are dropped, and for those that they start.
  private static final InheritableThreadLocal<BooleanSupplier> MUTED =
      new InheritableThreadLocal<>();

  private static boolean isEnding;
  private static boolean hasEnded;

  private Logs() {}

  /// Opens the outputs and sets the level.
  public static void configure(NodeConfig.Logging logging) {
    var context = (LoggerContext) LoggerFactory.getILoggerFactory();
    Logger root = context.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME);
    root.detachAndStopAllAppenders();
    var names = logging.outputs().stream().distinct();
    outputs = names.map(name -> appender(context, logging.console(), name)).toList();
    outputs.forEach(root::addAppender);
    Level level = level(logging.level());
    root.setLevel(level);
    limitLibraryLogs(context, level);
    reportFatalTaskFailures(context);
  }

  static void reportFatalTaskFailures(LoggerContext context) {
    var reporter =
        new UnsynchronizedAppenderBase<ILoggingEvent>() {
          @Override
          protected void append(ILoggingEvent event) {
            if (event.getThrowableProxy() instanceof ThrowableProxy thrown
                && BackgroundFailures.isFatal(thrown.getThrowable())) {
              BackgroundFailures.report(thrown.getThrowable());
            }
          }
        };
    reporter.start();
    for (String name : TASK_FAILURES) {
      context.getLogger(name).setLevel(Level.WARN);
      context.getLogger(name).addAppender(reporter);
    }
  }

  /// Logs to standard error if logging is not configured yet, for failures before the flags are
  /// read.
  public static void openIfClosed() {
    var context = (LoggerContext) LoggerFactory.getILoggerFactory();
    if (!context.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME).iteratorForAppenders().hasNext()) {
      configure(new NodeConfig.Logging(NodeConfig.Logging.Level.INFO, false, List.of("stderr")));
    }
  }

  /// Drops the lines of this thread and of all that it starts, while the condition holds.
  public static void muteWhile(BooleanSupplier condition) {
    MUTED.set(condition);
  }

  /// Whether this thread's lines are dropped.
  public static boolean isMuted() {
    BooleanSupplier condition = MUTED.get();
    return condition != null && condition.getAsBoolean();
  }

  /// Writes an audit line from its JSON fields, whatever the level and however often it repeats.
  public static void audit(String fields) {
    Instant now = Instant.now();
    ORDER.lock();
    try {
      if (!hasEnded) {
        outputs.forEach(output -> output.audit(now, fields));
      }
    } finally {
      ORDER.unlock();
    }
  }

  public static void setLevel(NodeConfig.Logging.Level level) {
    var context = (LoggerContext) LoggerFactory.getILoggerFactory();
    context.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME).setLevel(level(level));
  }

  /// Runs `lastLine` and drops all that is logged afterwards. People and Kubernetes look for the
  /// reason of an exit in the last line, but other threads log until the process ends.
  public static void endWith(Runnable lastLine) {
    ORDER.lock();
    try {
      hasEnded = true;
      isEnding = true;
      lastLine.run();
    } finally {
      isEnding = false;
      ORDER.unlock();
    }
  }

  /// Waits until the outputs have taken all lines.
  ///
  /// @param nanos how long to wait for ordinary lines
  /// @param reasonNanos how long to wait for those of [#endWith]
  public static void flush(long nanos, long reasonNanos) {
    long start = System.nanoTime();
    try {
      for (LogQueue queue : QUEUES) {
        queue.awaitEmpty(start + nanos);
        queue.keepOnlyReason();
      }
      for (LogQueue queue : QUEUES) {
        queue.awaitEmpty(start + reasonNanos);
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  /// How many lines the outputs could not take.
  public static long droppedLines() {
    return LogQueue.DROPPED.sum();
  }

  private static Output appender(LoggerContext context, boolean console, String output) {
    var lines = new LineEncoder(console);
    LogQueue queue = LogQueue.start(output, stream(output));
    QUEUES.add(queue);
    var appender = new Output(lines, output.equals(JOURNAL), queue);
    appender.setContext(context);
    appender.start();
    return appender;
  }

  /// Encodes each line on the thread that logs it, and queues it unless the log has ended.
  private static final class Output extends UnsynchronizedAppenderBase<ILoggingEvent> {
    private final LineEncoder lines;
    private final Encoder<ILoggingEvent> encoder;
    private final LogQueue queue;
    private final RepeatedLines repeated = new RepeatedLines();

    Output(LineEncoder lines, boolean isJournal, LogQueue queue) {
      this.lines = lines;
      this.encoder = isJournal ? new JournalEncoder(lines) : lines;
      this.queue = queue;
    }

    void audit(Instant time, String fields) {
      queue.addAudit(lost -> {
        byte[] line = lines.audit(time, lost == 0 ? fields : fields + ",\"lost\":" + lost);
        return encoder instanceof JournalEncoder ? JournalEncoder.message(line, Level.INFO) : line;
      });
    }

    @Override
    protected void append(ILoggingEvent event) {
      if (isMuted()) {
        return;
      }
      // The thread that logs the reason of an exit holds the lock.
      if (!ORDER.isHeldByCurrentThread() && !repeated.admits(event, System.nanoTime())) {
        LogQueue.DROPPED.increment();
        return;
      }
      byte[] line = encoder.encode(event);
      ORDER.lock();
      try {
        if (isEnding || !hasEnded) {
          queue.add(line, isEnding);
        }
      } finally {
        ORDER.unlock();
      }
    }
  }

  private static OutputStream stream(String output) {
    return switch (output) {
      case "default", "stderr", "/dev/stderr" -> new FileOutputStream(FileDescriptor.err);
      case "stdout", "/dev/stdout" -> new FileOutputStream(FileDescriptor.out);
      case JOURNAL -> {
        if (!Files.exists(Path.of(JOURNAL_SOCKET))) {
          throw StartFailure.configuration(
              "cannot write the log to %s (--log-outputs): there is no %s"
                  .formatted(JOURNAL, JOURNAL_SOCKET));
        }
        yield new JournalStream(JOURNAL_SOCKET);
      }
      case String file -> {
        try {
          yield append(Path.of(file));
        } catch (IOException e) {
          String cause =
              switch (e) {
                case NoSuchFileException _ -> "its directory does not exist";
                case AccessDeniedException _ -> "permission denied";
                case IOException _ -> String.valueOf(e.getMessage());
              };
          throw StartFailure.configuration(
              "cannot write the log to " + file + " (--log-outputs): " + cause);
        }
      }
    };
  }

  /// Opens a file. Only its owner can read a new one, because audit lines name users and keys.
  static OutputStream append(Path file) throws IOException {
    if (Files.notExists(file)) {
      Files.newByteChannel(
              file,
              Set.of(StandardOpenOption.CREATE, StandardOpenOption.APPEND),
              PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")))
          .close();
    }
    // A channel would be closed by an interrupt.
    return new FileOutputStream(file.toFile(), true);
  }

  private static Level level(NodeConfig.Logging.Level level) {
    return switch (level) {
      case DEBUG -> Level.DEBUG;
      case INFO -> Level.INFO;
      case WARN -> Level.WARN;
      case ERROR, FATAL -> Level.ERROR;
    };
  }

  /// Limits libraries to warnings and errors, and routes `java.util.logging`, which gRPC uses, to
  /// SLF4J.
  private static void limitLibraryLogs(LoggerContext context, Level level) {
    Level libraries = level.isGreaterOrEqual(Level.WARN) ? level : Level.WARN;
    LIBRARIES.forEach(library -> context.getLogger(library).setLevel(libraries));
    NOISY.forEach(logger -> context.getLogger(logger).setLevel(Level.ERROR));
    LogManager.getLogManager().reset();
    java.util.logging.Logger.getLogger("").setLevel(java.util.logging.Level.WARNING);
    SLF4JBridgeHandler.install();
  }
}
