package io.kvorum.node.transport.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.encoder.EncoderBase;
import io.kvorum.node.core.json.JsonText;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import org.slf4j.event.KeyValuePair;

/// Encodes each event as one line, in etcd's JSON or console format.
///
/// ```
/// {"level":"info","ts":"2026-01-02T03:04:05.678901Z","logger":"node","caller":"server/Node.java:162","msg":"…","key":"value"}
/// 2026-01-02T03:04:05.678901Z  info  node  server/Node.java:162  …  {"key": "value"}
/// ```
final class LineEncoder extends EncoderBase<ILoggingEvent> {

  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss.SSSSSS'Z'", Locale.ROOT)
          .withZone(ZoneOffset.UTC);
  private static final byte[] NOTHING = {};

  private final boolean console;

  LineEncoder(boolean console) {
    this.console = console;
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
    var line = new StringBuilder(256);
    if (console) {
      console(line, event);
    } else {
      json(line, event);
    }
    return line.append('\n').toString().getBytes(StandardCharsets.UTF_8);
  }

  /// Encodes a line of the audit log from its JSON fields. Finding a caller would cost too much.
  byte[] audit(Instant time, String fields) {
    var line = new StringBuilder(fields.length() + 128);
    TIME.formatTo(time, line.append(console ? "" : "{\"level\":\"info\",\"ts\":\""));
    line.append(console ? "\tinfo\taudit\taudit\t{" : "\",\"logger\":\"audit\",\"msg\":\"audit\",");
    return line.append(fields).append("}\n").toString().getBytes(StandardCharsets.UTF_8);
  }

  private static void json(StringBuilder line, ILoggingEvent event) {
    line.append("{\"level\":\"").append(level(event)).append("\",\"ts\":\"").append(time(event));
    line.append("\",\"logger\":");
    line.append(JsonText.quotePlainly(shortName(event.getLoggerName())));
    line.append(",\"caller\":\"").append(caller(event)).append("\",\"msg\":");
    line.append(JsonText.quotePlainly(event.getFormattedMessage()));
    for (KeyValuePair pair : pairs(event)) {
      line.append(',');
      appendPair(line, pair, ":");
    }
    if (event.getThrowableProxy() != null) {
      line.append(",\"error\":");
      line.append(JsonText.quotePlainly(ThrowableProxyUtil.asString(event.getThrowableProxy())));
    }
    line.append('}');
  }

  private static void console(StringBuilder line, ILoggingEvent event) {
    line.append(time(event)).append('\t').append(level(event)).append('\t');
    line.append(shortName(event.getLoggerName())).append('\t').append(caller(event)).append('\t');
    line.append(event.getFormattedMessage());
    String separator = "\t{";
    for (KeyValuePair pair : pairs(event)) {
      line.append(separator);
      appendPair(line, pair, ": ");
      separator = ", ";
    }
    if (!separator.equals("\t{")) {
      line.append('}');
    }
    if (event.getThrowableProxy() != null) {
      line.append('\n')
          .append(ThrowableProxyUtil.asString(event.getThrowableProxy()).stripTrailing());
    }
  }

  private static List<KeyValuePair> pairs(ILoggingEvent event) {
    return event.getKeyValuePairs() == null ? List.of() : event.getKeyValuePairs();
  }

  private static void appendPair(StringBuilder line, KeyValuePair pair, String colon) {
    line.append(JsonText.quotePlainly(pair.key));
    line.append(colon);
    switch (pair.value) {
      case Number number -> line.append(number);
      case Boolean truth -> line.append(truth);
      case null -> line.append("null");
      case Object value -> line.append(JsonText.quotePlainly(value.toString()));
    }
  }

  private static String time(ILoggingEvent event) {
    Instant instant = event.getInstant();
    return TIME.format(instant == null ? Instant.ofEpochMilli(event.getTimeStamp()) : instant);
  }

  private static String level(ILoggingEvent event) {
    if (event.getMarkerList() != null && event.getMarkerList().contains(Logs.FATAL)) {
      return "fatal";
    }
    return event.getLevel().equals(Level.TRACE)
        ? "debug"
        : event.getLevel().toString().toLowerCase(Locale.ROOT);
  }

  /// Returns the source location: the innermost package, the file and the line.
  private static String caller(ILoggingEvent event) {
    StackTraceElement[] calls = event.getCallerData();
    if (calls.length == 0) {
      return "undefined";
    }
    String[] names = calls[0].getClassName().split("\\.", -1);
    String directory = names.length > 1 ? names[names.length - 2] + "/" : "";
    return directory + calls[0].getFileName() + ":" + calls[0].getLineNumber();
  }

  /// Returns the last segment of a logger's name.
  private static String shortName(String logger) {
    return logger.substring(logger.lastIndexOf('.') + 1);
  }
}
