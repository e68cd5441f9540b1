package io.kvorum.bench.operator;

import io.kvorum.bench.cluster.SystemUnderTest;
import java.util.Locale;

/// A value of `spec.engine`.
public enum Engine {
  ETCD,
  KVORUM;

  String text() {
    return name().toLowerCase(Locale.ROOT);
  }

  /// The program that the local Kubernetes runs for it, such as `etcd 3.6.18`.
  String version() {
    return SystemUnderTest.parse(text()).version();
  }

  /// The shortest spec that has this engine.
  String spec() {
    return switch (this) {
      case KVORUM -> "{}";
      case ETCD ->
          "{engine: Etcd, version: v%s, image: {repository: quay.io/coreos/etcd, command: [etcd]}}"
              .formatted(version().substring("etcd ".length()));
    };
  }
}
