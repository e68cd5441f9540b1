package io.kvorum.node.server;

import io.kvorum.node.config.NodeConfig;
import io.kvorum.node.config.StartFailure;
import io.kvorum.node.config.Url;
import io.kvorum.node.config.Version;
import io.kvorum.node.datadir.DataDirectory;
import io.kvorum.node.datadir.InitialCluster;
import io.kvorum.node.datadir.NamedMember;
import io.kvorum.node.server.cluster.bootstrap.Bootstrap;
import io.kvorum.node.server.config.MemberConfig;
import io.kvorum.node.transport.limits.Machine;
import io.kvorum.node.transport.port.Listener;
import io.kvorum.node.transport.tls.NodeTls;
import java.net.URI;
import java.util.List;
import java.util.Optional;

/// Derives a [MemberConfig] from the flags and the bootstrap decision.
final class MemberConfigs {

  private MemberConfigs() {}

  static MemberConfig of(
      Machine machine,
      NodeConfig config,
      Bootstrap.Decision decision,
      DataDirectory.Directories directories,
      MemberConfig.Peers peers,
      NodeTls tls) {
    return new MemberConfig(
        machine,
        decision.identity(),
        decision.bootstrapMode(),
        listedMembers(config.cluster()),
        directories,
        peers,
        config.cluster().advertiseClientUrls().stream().map(Url::text).toList(),
        config.timing(),
        config.limits(),
        config.memoryRequestBytes(),
        config.comparisons(),
        new MemberConfig.Versions(Version.ETCD_API, Version.product()),
        config.auth(),
        config.audit(),
        Optional.of(tls.quorumProbes()));
  }

  private static List<NamedMember> listedMembers(NodeConfig.Cluster flags) {
    try {
      return InitialCluster.parse(flags.initialMembers(), flags.token()).initialMembers();
    } catch (StartFailure _) {
      // As in etcd, a member with data starts even if the flag is no list.
      return List.of();
    }
  }

  static MemberConfig.Peers peers(NodeConfig config, NodeTls tls) {
    return new MemberConfig.Peers(
        config.listen().peerUrls().stream().map(Listener::networkAddress).distinct().toList(),
        config.listen().reusePort(),
        config.cluster().advertisePeerUrls().stream().map(url -> URI.create(url.text())).toList(),
        config.listen().peerUrls().stream().anyMatch(url -> !url.secure()),
        config.listen().peerUrls().stream().anyMatch(Url::secure),
        tls.peers());
  }
}
