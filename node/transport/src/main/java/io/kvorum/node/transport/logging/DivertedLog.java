package io.kvorum.node.transport.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.UnsynchronizedAppenderBase;
import java.util.function.Consumer;
import org.slf4j.LoggerFactory;

/// The logs of members that share a JVM. Each gets the lines of its own threads, as JSON and from
/// the level `info`. It takes the place of [Logs#configure], whose settings and audit lines are the
/// process's.
public final class DivertedLog {
  private static final String NAME = "diverted";
  private static final LineEncoder LINES = new LineEncoder(false);
  private static final InheritableThreadLocal<Consumer<byte[]>> OUTPUT =
      new InheritableThreadLocal<>();

  private DivertedLog() {}

  /// Gives this output the lines of the current thread, and of all that it starts.
  public static synchronized void divertTo(Consumer<byte[]> output) {
    OUTPUT.set(output);
    var context = (LoggerContext) LoggerFactory.getILoggerFactory();
    Logger root = context.getLogger(Logger.ROOT_LOGGER_NAME);
    if (root.getAppender(NAME) == null) {
      var appender = new Appender();
      appender.setName(NAME);
      appender.setContext(context);
      appender.start();
      root.addAppender(appender);
      root.setLevel(Level.INFO);
      Logs.LIBRARIES.forEach(library -> context.getLogger(library).setLevel(Level.WARN));
    }
  }

  private static final class Appender extends UnsynchronizedAppenderBase<ILoggingEvent> {
    @Override
    protected void append(ILoggingEvent event) {
      Consumer<byte[]> output = OUTPUT.get();
      if (output != null) {
        output.accept(LINES.encode(event));
      }
    }
  }
}
