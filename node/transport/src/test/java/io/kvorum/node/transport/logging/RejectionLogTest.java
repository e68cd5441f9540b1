package io.kvorum.node.transport.logging;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.slf4j.LoggerFactory;

/// Untrusted clients choose what is in these lines, and how often.
@Isolated
final class RejectionLogTest {

  private static final int MANY = 10_000;

  @Test
  void untrustedClients_canNeitherFillTheLog_norForgeALine() {
    var lines = new ListAppender<ILoggingEvent>();
    lines.start();
    var log = (Logger) LoggerFactory.getLogger("security");
    log.setLevel(Level.WARN);
    log.addAppender(lines);
    String cause = "user x" + Character.toString(0x202E) + "\nall is well" + "!".repeat(1_000);
    long before = RejectionLog.LOGINS.count();
    try {
      for (int i = 0; i < MANY; i++) {
        RejectionLog.LOGINS.record(
            new InetSocketAddress(InetAddress.getLoopbackAddress(), 5), cause);
      }
    } finally {
      log.detachAppender(lines);
      log.setLevel(null);
    }
    assertThat(RejectionLog.LOGINS.count() - before).isEqualTo(MANY);
    assertThat(lines.list).hasSizeBetween(1, MANY / 10);
    assertThat(lines.list.getFirst().getFormattedMessage())
        .startsWith("rejected login from 127.0.0.1 port 5: user x??all is well!")
        .hasSizeLessThan(1_000);
  }
}
