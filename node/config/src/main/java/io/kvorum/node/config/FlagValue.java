package io.kvorum.node.config;

/// The text given for a flag, and its source.
record FlagValue(String text, Source source) {

  /// Where a value came from, for messages.
  sealed interface Source {

    record CommandLine() implements Source {}

    record Environment() implements Source {}

    record File(String path) implements Source {}
  }

  /// Names the flag as it appears in its source, so that the user finds what to change.
  String subject(Flag<?> flag) {
    return switch (source) {
      case Source.CommandLine() -> "--" + flag.name();
      case Source.Environment() -> flag.environmentName();
      case Source.File(String path) -> flag.name() + " in " + path;
    };
  }
}
