package io.kvorum.suite.members;

import io.kvorum.testkit.Program;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/// The server that a test runs: Kvorum, or etcd to validate the test itself.
/// `-Dsuite.products=etcd,kvorum` runs both.
public enum Product {
  ETCD,
  KVORUM,
  /// etcd 3.4, only for API v2 and as a source of imports.
  OLD_ETCD;

  /// The reference, then Kvorum.
  public static List<Product> compared() {
    return List.of(ETCD, KVORUM);
  }

  /// The products to test with.
  static Stream<Product> chosen() {
    String names = System.getProperty("suite.products", "kvorum");
    return Stream.of(names.split(",", -1))
        .map(name -> valueOf(name.strip().toUpperCase(Locale.ROOT)));
  }

  /// Whether every member of this product has a proxy before it: `-Dsuite.through=grpc-proxy` runs
  /// whole suites so.
  boolean isReachedThroughProxies() {
    return this == KVORUM && System.getProperty("suite.through", "").equals("grpc-proxy");
  }

  /// A member's program without its flags.
  public Program.Launch member() {
    return switch (this) {
      case ETCD -> Program.command("etcd");
      case OLD_ETCD -> Program.command("old-etcd");
      case KVORUM -> Program.member();
    };
  }

  /// Our client without its words.
  static Program.Launch ctl() {
    return Program.kvorum("ctl");
  }

  /// Exit codes by which a removed member may stop.
  List<Integer> removedExitCodes() {
    return switch (this) {
      case ETCD, OLD_ETCD -> List.of(0, 1);
      case KVORUM -> List.of(0);
    };
  }
}
