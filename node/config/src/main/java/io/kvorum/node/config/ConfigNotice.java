package io.kvorum.node.config;

/// A message about the configuration, logged once logging is set up.
public record ConfigNotice(boolean warning, String text) {

  static ConfigNotice warning(String text) {
    return new ConfigNotice(true, text);
  }

  static ConfigNotice information(String text) {
    return new ConfigNotice(false, text);
  }
}
