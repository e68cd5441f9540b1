package io.kvorum.node.net.dns;

import java.util.List;

/// The result of an SRV lookup.
public sealed interface SrvAnswer {

  /// At least one target, sorted.
  record Found(List<SrvTarget> targets) implements SrvAnswer {
    public Found {
      targets = List.copyOf(targets);
    }
  }

  /// There are no such records.
  record Missing(String name) implements SrvAnswer {}

  /// No server answered. A retry may succeed.
  record Silent(String name, String why) implements SrvAnswer {}
}
