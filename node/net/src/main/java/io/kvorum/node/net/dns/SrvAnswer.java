package io.kvorum.node.net.dns;

import java.util.List;

/// What DNS says about a service.
public sealed interface SrvAnswer {

  /// Where it is: at least one place, sorted.
  record Found(List<SrvTarget> targets) implements SrvAnswer {
    public Found {
      targets = List.copyOf(targets);
    }
  }

  /// There are no such records.
  record Missing(String name) implements SrvAnswer {}

  /// No server gave an answer; another time one may.
  record Silent(String name, String why) implements SrvAnswer {}
}
