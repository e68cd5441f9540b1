package io.kvorum.node.transport.logging;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.LoggingEvent;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class RepeatedLinesTest {
  private final RepeatedLines lines = new RepeatedLines();

  @Test
  void flood_isCutForTenSeconds_andHidesNoOtherMessage() {
    assertThat(IntStream.range(0, 1_000).filter(_ -> admits("flood", 0))).hasSize(100);
    assertThat(admits("other", 9)).isTrue();
    assertThat(admits("flood", 10)).isTrue();
  }

  @Test
  void floodOfDifferentTexts_isCutToo() {
    assertThat(IntStream.range(0, 1_000).filter(i -> admits("stream " + i, 0))).hasSize(300);
  }

  private boolean admits(String message, long second) {
    var event = new LoggingEvent();
    event.setLoggerName("front");
    event.setLevel(Level.WARN);
    event.setMessage(message);
    return lines.admits(event, second * 1_000_000_000);
  }
}
