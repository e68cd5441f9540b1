package io.kvorum.node.config;

/// How the member supports one of etcd's flags. No flag is ignored silently.
public sealed interface FlagSupport {

  /// The flag does what its help says.
  record Works() implements FlagSupport {}

  /// The flag is read and changes nothing; setting it logs one line with the reason.
  record NoEffect(String why) implements FlagSupport {}

  /// Only the default is accepted. Any other value fails the start, with the reason and a remedy.
  record Rejected(String why) implements FlagSupport {}

  /// An old name: the value goes to the flag that replaced it, with a warning.
  record Renamed(String to) implements FlagSupport {}

  /// An old switch whose meaning is now a feature gate, with a warning.
  record Gate(String gate) implements FlagSupport {}
}
