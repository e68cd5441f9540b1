package io.kvorum.node.transport.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.encoder.EncoderBase;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.util.MinimalPrettyPrinter;
import io.kvorum.node.net.json.JsonObjects;
import io.kvorum.node.net.json.LogText;
import java.io.IOException;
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

  /// The console format has a space after each colon and comma.
  private static final class Spaces extends MinimalPrettyPrinter {
    private static final long serialVersionUID = 1;

    @Override
    public void writeObjectFieldValueSeparator(JsonGenerator json) throws IOException {
      json.writeRaw(": ");
    }

    @Override
    public void writeObjectEntrySeparator(JsonGenerator json) throws IOException {
      json.writeRaw(", ");
    }
  }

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
    String line =
        console
            ? console(event)
            : LogText.escaped(JsonObjects.writeForLog(json -> write(json, event)));
    return (line + '\n').getBytes(StandardCharsets.UTF_8);
  }

  /// Encodes a line of the audit log from its JSON fields. Finding a caller would cost too much.
  byte[] audit(Instant time, String fields) {
    var line = new StringBuilder(fields.length() + 128);
    TIME.formatTo(time, line.append(console ? "" : "{\"level\":\"info\",\"ts\":\""));
    line.append(console ? "\tinfo\taudit\taudit\t{" : "\",\"logger\":\"audit\",\"msg\":\"audit\",");
    return line.append(fields).append("}\n").toString().getBytes(StandardCharsets.UTF_8);
  }

  private static void write(JsonGenerator json, ILoggingEvent event) throws IOException {
    json.writeStringField("level", level(event));
    json.writeStringField("ts", time(event));
    json.writeStringField("logger", shortName(event.getLoggerName()));
    json.writeStringField("caller", caller(event));
    json.writeStringField("msg", event.getFormattedMessage());
    writePairs(json, event);
    if (event.getThrowableProxy() != null) {
      json.writeStringField("error", ThrowableProxyUtil.asString(event.getThrowableProxy()));
    }
  }

  private static String console(ILoggingEvent event) {
    var line = new StringBuilder(256);
    line.append(time(event)).append('\t').append(level(event)).append('\t');
    line.append(shortName(event.getLoggerName())).append('\t').append(caller(event)).append('\t');
    line.append(LogText.escaped(String.valueOf(event.getFormattedMessage())));
    if (!pairs(event).isEmpty()) {
      line.append('\t');
      line.append(
          LogText.escaped(
              JsonObjects.writeForLog(
                  json -> writePairs(json.setPrettyPrinter(new Spaces()), event))));
    }
    if (event.getThrowableProxy() != null) {
      ThrowableProxyUtil.asString(event.getThrowableProxy())
          .lines()
          .forEach(each -> line.append('\n').append(LogText.escaped(each.replace("\t", "    "))));
    }
    return line.toString();
  }

  private static List<KeyValuePair> pairs(ILoggingEvent event) {
    return event.getKeyValuePairs() == null ? List.of() : event.getKeyValuePairs();
  }

  private static void writePairs(JsonGenerator json, ILoggingEvent event) throws IOException {
    for (KeyValuePair pair : pairs(event)) {
      json.writeFieldName(pair.key);
      switch (pair.value) {
        case Number number -> json.writeNumber(number.toString());
        case Boolean truth -> json.writeBoolean(truth);
        case null -> json.writeNull();
        case Object value -> json.writeString(value.toString());
      }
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
