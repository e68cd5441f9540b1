package io.kvorum.node.transport.http;

import java.net.URI;
import java.net.URISyntaxException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;

/// Redirects a path such as `//health` to its clean form, as etcd does.
public final class CleanPath {

  private CleanPath() {}

  /// Returns the path without empty, "." and ".." segments. A trailing slash is kept.
  public static String of(HttpCall call) {
    Deque<String> parts = new ArrayDeque<>();
    for (String part : call.path().split("/", -1)) {
      if (part.equals("..")) {
        parts.pollLast();
      } else if (!part.isEmpty() && !part.equals(".")) {
        parts.addLast(part);
      }
    }
    String clean = "/" + String.join("/", parts);
    return call.path().endsWith("/") && !clean.equals("/") ? clean + "/" : clean;
  }

  /// Returns a redirect to the path. For GET and HEAD it includes an HTML link.
  public static HttpAnswer sendTo(String path, HttpCall call) {
    String location;
    try {
      location = new URI(null, null, path, null).toASCIIString();
    } catch (URISyntaxException _) {
      return HttpAnswer.notFound();
    }
    String target = call.rawQuery().isEmpty() ? location : location + "?" + call.rawQuery();
    boolean reads = call.method().equals("GET") || call.method().equals("HEAD");
    HttpAnswer answer =
        reads
            ? HttpAnswer.of(
                307,
                "text/html; charset=utf-8",
                "<a href=\"" + escaped(target) + "\">Temporary Redirect</a>.\n\n")
            : HttpAnswer.empty(307);
    return answer.with(List.of(Map.entry("location", target)));
  }

  private static String escaped(String text) {
    return text.replace("&", "&amp;")
        .replace("<", "&lt;")
        .replace(">", "&gt;")
        .replace("\"", "&#34;")
        .replace("'", "&#39;");
  }
}
