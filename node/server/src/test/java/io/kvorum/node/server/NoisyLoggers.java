package io.kvorum.node.server;

import io.kvorum.node.transport.logging.Logs;
import java.util.List;
import java.util.logging.Level;
import java.util.logging.Logger;

/// The loggers whose warnings a member turns off in [Logs], which the tests' JVM does not
/// configure.
public final class NoisyLoggers {
  /// The JDK forgets the level of a logger that nobody refers to.
  private static final List<Logger> LOGGERS = Logs.NOISY.stream().map(Logger::getLogger).toList();

  private NoisyLoggers() {}

  /// Turns the warnings off for all tests in this JVM.
  public static void muteAsAMemberDoes() {
    LOGGERS.forEach(logger -> logger.setLevel(Level.SEVERE));
  }
}
