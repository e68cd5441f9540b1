package io.kvorum.localkube.http;

import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// One request, read whole.
///
/// @param path the decoded path, without query
/// @param query the first value of each parameter
/// @param headers by lower-case name
@SuppressWarnings("ArrayRecordComponent") // requests are never compared
public record HttpRequest(
    String method,
    String path,
    Map<String, String> query,
    Map<String, String> headers,
    byte[] body) {

  static HttpRequest of(String method, String target, Map<String, String> headers, byte[] body) {
    int mark = target.indexOf('?');
    String path = mark < 0 ? target : target.substring(0, mark);
    String query = mark < 0 ? "" : target.substring(mark + 1);
    return new HttpRequest(method, decode(path.replace("+", "%2B")), parse(query), headers, body);
  }

  private static Map<String, String> parse(String query) {
    Map<String, String> values = new HashMap<>();
    for (String pair : query.split("&", -1)) {
      int equals = pair.indexOf('=');
      if (!pair.isEmpty()) {
        String name = decode(equals < 0 ? pair : pair.substring(0, equals));
        values.putIfAbsent(name, equals < 0 ? "" : decode(pair.substring(equals + 1)));
      }
    }
    return values;
  }

  private static String decode(String text) {
    return URLDecoder.decode(text, StandardCharsets.UTF_8);
  }

  public String header(String name) {
    return headers.getOrDefault(name, "");
  }

  public String parameter(String name) {
    return query.getOrDefault(name, "");
  }

  public boolean flag(String name) {
    String value = parameter(name);
    return value.equals("true") || value.equals("1");
  }

  /// A parameter of up to nine digits, or the default if it is absent or something else.
  public int number(String name, int otherwise) {
    String value = parameter(name);
    return value.matches("\\d{1,9}") ? Integer.parseInt(value) : otherwise;
  }

  /// The media type of the body, without its parameters.
  public String contentType() {
    return header("content-type").split(";", 2)[0].strip();
  }

  public List<String> segments() {
    return List.of(path.split("/", -1)).stream().filter(part -> !part.isEmpty()).toList();
  }
}
