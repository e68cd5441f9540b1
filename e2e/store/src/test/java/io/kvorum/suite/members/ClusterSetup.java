package io.kvorum.suite.members;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.Certificates;
import io.kvorum.testkit.Effort;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/// One cluster configuration: the number of members, whether it uses mutual TLS, and how root
/// authenticates.
///
/// @param tls whether peer and client traffic use TLS
/// @param proxied whether clients reach each member through a gRPC proxy
record ClusterSetup(int members, boolean tls, Root root, boolean proxied) {

  /// How a client becomes root.
  enum Root {
    /// Anybody may do anything: auth is off.
    ANYBODY,
    PASSWORD,
    /// By the name in its certificate.
    CERTIFICATE
  }

  static final String PASSWORD = "r";
  static final ClusterSetup PLAINEST = new ClusterSetup(1, false, Root.ANYBODY, false);
  static final ClusterSetup SAFEST = new ClusterSetup(3, true, Root.CERTIFICATE, false);
  static final ClusterSetup PROXIED = new ClusterSetup(1, false, Root.PASSWORD, true);

  private static final List<String> ENABLING =
      List.of(
          "user add root:" + PASSWORD, "role add root", "user grant-role root root", "auth enable");

  /// Those to test with: the given ones, or, in a long run, those in which each two values of
  /// different kinds meet.
  static Stream<ClusterSetup> chosen(ClusterSetup... few) {
    Stream<ClusterSetup> chosen = Effort.wanted() == Effort.GATE ? Stream.of(few) : pairs();
    if (!Product.KVORUM.isReachedThroughProxies()) {
      return chosen;
    }
    // A proxy shows members its own certificate, never the client's.
    return chosen
        .filter(setting -> setting.root != Root.CERTIFICATE)
        .map(setting -> new ClusterSetup(setting.members, setting.tls, setting.root, true))
        .distinct();
  }

  private static Stream<ClusterSetup> pairs() {
    return Stream.of(
        PLAINEST,
        new ClusterSetup(1, true, Root.PASSWORD, false),
        new ClusterSetup(1, true, Root.CERTIFICATE, false),
        new ClusterSetup(3, false, Root.PASSWORD, false),
        new ClusterSetup(3, true, Root.ANYBODY, false),
        SAFEST,
        new ClusterSetup(1, true, Root.PASSWORD, true),
        new ClusterSetup(3, false, Root.ANYBODY, true));
  }

  boolean authIsOn() {
    return root != Root.ANYBODY;
  }

  /// The same without proxies.
  ClusterSetup direct() {
    return new ClusterSetup(members, tls, root, false);
  }

  /// A running cluster, whose etcdctl is root's.
  MemberCluster start(Product product, Path directory) throws Exception {
    MemberCluster cluster =
        tls
            ? MemberCluster.withTls(
                product, directory, members, new Certificates(directory), proxied)
            : MemberCluster.plain(product, directory, members, proxied);
    try {
      cluster.start("--bcrypt-cost=4");
      if (authIsOn()) {
        enableAuth(cluster);
      }
      return cluster;
    } catch (AssertionError | RuntimeException failure) {
      cluster.close();
      throw failure;
    }
  }

  private void enableAuth(MemberCluster cluster) {
    for (String command : ENABLING) {
      assertThat(cluster.succeed(command.split(" ", -1))).isNotBlank();
    }
    if (root == Root.PASSWORD) {
      cluster.identify("client", "--user=root:" + PASSWORD);
    } else {
      cluster.identify("root");
    }
  }

  @Override
  public String toString() {
    String auth =
        switch (root) {
          case ANYBODY -> "auth off";
          case PASSWORD -> "root by password";
          case CERTIFICATE -> "root by certificate";
        };
    return members
        + (members == 1 ? " member, " : " members, ")
        + (tls ? "mTLS, " : "plaintext, ")
        + auth
        + (proxied ? ", through proxies" : "");
  }
}
