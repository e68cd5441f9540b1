package io.kvorum.operator.model;

import java.util.Locale;

/// The scheme of a peer URL or client URL.
public enum Scheme {
  HTTP,
  HTTPS;

  public String text() {
    return name().toLowerCase(Locale.ROOT);
  }

  public static Scheme of(String url) {
    return url.startsWith("https:") ? HTTPS : HTTP;
  }
}
