package io.kvorum.node.transport.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.encoder.EncoderBase;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;

/// Encodes a log line in the native protocol of systemd's journal. The message field is
/// length-prefixed, because it may span several lines.
final class JournalEncoder extends EncoderBase<ILoggingEvent> {

  private static final byte[] NOTHING = {};

  private final LineEncoder lines;

  JournalEncoder(LineEncoder lines) {
    this.lines = lines;
  }

  @Override
  public byte[] headerBytes() {
    return NOTHING;
  }

  @Override
  public byte[] footerBytes() {
    return NOTHING;
  }

  @Override
  public byte[] encode(ILoggingEvent event) {
    return message(lines.encode(event), event.getLevel());
  }

  static byte[] message(byte[] line, Level level) {
    byte[] head =
        "PRIORITY=%d\nSYSLOG_IDENTIFIER=kvorum\nMESSAGE\n"
            .formatted(priority(level))
            .getBytes(StandardCharsets.US_ASCII);
    return ByteBuffer.allocate(head.length + Long.BYTES + line.length)
        .order(ByteOrder.LITTLE_ENDIAN)
        .put(head)
        .putLong(line.length - 1)
        .put(line)
        .array();
  }

  /// Maps a level to its syslog priority.
  private static int priority(Level level) {
    return switch (level.toInt()) {
      case Level.ERROR_INT -> 3;
      case Level.WARN_INT -> 4;
      case Level.INFO_INT -> 6;
      default -> 7;
    };
  }
}
