package io.kvorum.operator.kubectl;

/// Why a command cannot go on, in words for its caller.
final class PluginException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  PluginException(String message) {
    super(message);
  }

  PluginException(String message, Throwable cause) {
    super(message, cause);
  }
}
