package io.kvorum.node.transport.logging;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.LoggingEvent;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.unix.DomainSocketAddress;
import io.netty.channel.unix.Socket;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// What systemd's journal hears.
final class JournalTest {

  /// Linux keeps some hundreds for a socket.
  private static final int MORE_THAN_WAIT = 100_000;

  @TempDir private Path directory;

  @Test
  void line_isOneMessage() throws IOException {
    Epoll.ensureAvailability();
    String place = directory.resolve("journal").toString();
    var journal = Socket.newSocketDomainDgram();
    try (var stream = new JournalStream(place)) {
      journal.bind(new DomainSocketAddress(place));
      var event =
          new LoggingEvent(
              "",
              new LoggerContext().getLogger("a"),
              Level.WARN,
              "two\nlines",
              null,
              new Object[0]);
      var lines = new LineEncoder(true);
      stream.write(new JournalEncoder(lines).encode(event));
      String line = new String(lines.encode(event), StandardCharsets.UTF_8);
      ByteBuffer heard = ByteBuffer.allocateDirect(1_000);
      int length = journal.recvFromDomainSocket(heard, 0, 1_000).receivedAmount();
      var message = new byte[length];
      heard.get(0, message);
      assertThat(new String(message, StandardCharsets.UTF_8))
          .isEqualTo(
              "PRIORITY=4\nSYSLOG_IDENTIFIER=kvorum\nMESSAGE\n"
                  + (char) (line.length() - 1)
                  + "\0".repeat(7)
                  + line);
    } finally {
      journal.close();
    }
  }

  /// Otherwise lines would be lost in silence.
  @Test
  void messageThatFindsNoRoom_isRejected() throws IOException {
    Epoll.ensureAvailability();
    String place = directory.resolve("busy").toString();
    var busy = Socket.newSocketDomainDgram();
    try {
      busy.bind(new DomainSocketAddress(place));
      assertThatThrownBy(
              () -> {
                for (int i = 0; i < MORE_THAN_WAIT; i++) {
                  UnixDatagram.send(place, new byte[] {1});
                }
              })
          .hasMessage("the socket's queue is full");
    } finally {
      busy.close();
    }
  }
}
