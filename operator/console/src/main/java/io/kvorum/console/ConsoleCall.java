package io.kvorum.console;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.ByteString;
import io.kvorum.node.client.keys.KeySpan;
import io.kvorum.node.net.json.LogText;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/// One call of the page. In its JSON, a key or value is a string with one character for each byte.
record ConsoleCall(
    JsonNode body,
    ConsoleSessions.Session session,
    String address,
    String agent,
    Consumer<String> log) {
  static final ObjectMapper JSON =
      new ObjectMapper()
          .registerModule(
              new SimpleModule()
                  .addSerializer(
                      ByteString.class,
                      new JsonSerializer<>() {
                        @Override
                        public void serialize(
                            ByteString bytes, JsonGenerator out, SerializerProvider unused)
                            throws IOException {
                          out.writeString(bytes.toString(StandardCharsets.ISO_8859_1));
                        }
                      }));

  String cluster() {
    return text("cluster");
  }

  String text(String name) {
    return body.path(name).asText("");
  }

  ByteString bytes(String name) {
    return ByteString.copyFrom(text(name), StandardCharsets.ISO_8859_1);
  }

  long number(String name) {
    return Math.max(0, body.path(name).asLong());
  }

  boolean isSet(String name) {
    return body.path(name).asBoolean();
  }

  /// The keys from `start` to before `end`. An empty `end` is no bound.
  KeySpan span() {
    return new KeySpan(
        bytes("start").isEmpty() ? KeySpan.ZERO : bytes("start"),
        bytes("end").isEmpty() ? KeySpan.ZERO : bytes("end"));
  }

  /// Logs who has done what. The details never have a value.
  void audit(String kind, String user, Map<String, Object> details) {
    ObjectNode line =
        JSON.createObjectNode()
            .put("time", Instant.now().toString())
            .put("kind", kind)
            .put("user", user)
            .put("address", address)
            .put("agent", agent)
            .put("cluster", cluster());
    new TreeMap<>(details).forEach((name, value) -> line.set(name, JSON.valueToTree(value)));
    log.accept(LogText.escaped(line.toString()));
  }
}
