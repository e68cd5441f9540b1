package io.kvorum.node.server.config;

import io.kvorum.node.runtime.config.AuthSettings;
import io.kvorum.node.runtime.config.NodeConfig;
import io.kvorum.node.runtime.tls.PeerTls;
import io.kvorum.node.runtime.tls.ServerTls;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// Everything a member needs to run, already validated.
///
/// @param identity who this member is
/// @param founding how it comes to its first log entry
/// @param folders where its files stand
/// @param peers how it listens to and dials other members
/// @param advertiseClientUrls what it publishes to the cluster for clients
/// @param timing its clock
/// @param limits its bounds
/// @param comparisons when it compares its state with the others'
/// @param versions what it publishes about its program
/// @param auth how users are known
public record MemberConfig(
    Identity identity,
    Founding founding,
    Folders folders,
    Peers peers,
    List<String> advertiseClientUrls,
    NodeConfig.Timing timing,
    NodeConfig.Limits limits,
    NodeConfig.Comparisons comparisons,
    Versions versions,
    AuthSettings auth) {

  public MemberConfig {
    advertiseClientUrls = List.copyOf(advertiseClientUrls);
  }

  /// Who a member is; a data directory belongs to one identity for ever.
  public record Identity(long clusterId, long memberId, String name) {}

  /// A member as the initial cluster or a running cluster names it.
  public record NamedMember(long memberId, String name, List<String> peerUrls, boolean learner) {
    public NamedMember {
      peerUrls = List.copyOf(peerUrls);
    }
  }

  /// How a member comes to its first log entry.
  public sealed interface Founding {
    /// A new cluster of exactly these members, all voters: each writes the same first entries.
    record Found(List<NamedMember> members) implements Founding {
      public Found {
        members = List.copyOf(members);
      }
    }

    /// A running cluster that already lists this member: everything comes from its leader. The
    /// members are where to dial first.
    record Join(List<NamedMember> members) implements Founding {
      public Join {
        members = List.copyOf(members);
      }
    }

    /// Log and state are there: go on from them.
    ///
    /// @param alone whether the others are lost for good
    record Resume(boolean alone) implements Founding {}
  }

  /// The three folders of the data directory; they exist and are locked by this process.
  ///
  /// @param log segment files of the log
  /// @param state the state machine's store
  /// @param received parts of a snapshot on its way in
  public record Folders(Path log, Path state, Path received) {}

  /// How the member meets its peers.
  ///
  /// @param listen sockets of the peer port
  /// @param advertiseUrls peer URLs it is known by
  /// @param reusePort whether other processes may listen on the same sockets
  /// @param plain whether the peer port speaks plaintext
  /// @param secure whether the peer port speaks TLS; peers are dialled as their URLs say
  /// @param tls absent: neither listening nor dialling can be secure
  public record Peers(
      List<InetSocketAddress> listen,
      boolean reusePort,
      List<URI> advertiseUrls,
      boolean plain,
      boolean secure,
      Optional<PeerTls> tls) {
    public Peers {
      listen = List.copyOf(listen);
      advertiseUrls = List.copyOf(advertiseUrls);
    }

    /// Whether the peer port serves somebody who shows no certificate.
    public boolean isOpen() {
      return plain
          || tls.flatMap(PeerTls::accepting).filter(ServerTls::requiresCertificate).isEmpty();
    }
  }

  /// What the member tells about its program.
  ///
  /// @param api version of the etcd API it speaks, such as 3.6.11
  /// @param product the product's own version
  public record Versions(String api, String product) {}
}
