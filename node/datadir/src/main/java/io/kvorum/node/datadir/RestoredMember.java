package io.kvorum.node.datadir;

import io.kvorum.node.config.Url;
import java.net.InetAddress;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;

/// The identity of a member restored from a backup. It is an initial member of a new cluster, and
/// its ids derive from the usual flags.
public record RestoredMember(DataDirectory.Identity identity, List<NamedMember> initialMembers) {

  public static final String DEFAULT_NAME = "default";
  public static final String DEFAULT_URL = "http://localhost:2380";
  public static final String DEFAULT_TOKEN = "etcd-cluster";

  /// The only member of a cluster with default flags.
  public static RestoredMember byDefault() {
    return of(
        DEFAULT_NAME, DEFAULT_NAME + "=" + DEFAULT_URL, DEFAULT_TOKEN, Url.parseList(DEFAULT_URL));
  }

  /// The member of that name in the initial cluster.
  ///
  /// @param advertised the peer URLs of this member, which must be those in the initial cluster
  public static RestoredMember of(
      String name, String initialCluster, String token, List<Url> advertised) {
    InitialCluster cluster = InitialCluster.parse(initialCluster, token);
    cluster.requireValid(name);
    var comparison =
        new UrlComparison(host -> Arrays.asList(InetAddress.getAllByName(host)), Duration.ZERO);
    cluster.requireAdvertised(name, advertised, comparison);
    return new RestoredMember(
        new DataDirectory.Identity(cluster.clusterId(), cluster.memberId(name)),
        cluster.initialMembers());
  }
}
