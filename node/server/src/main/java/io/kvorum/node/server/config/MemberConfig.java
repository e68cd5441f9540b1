package io.kvorum.node.server.config;

import io.kvorum.node.config.AuditLevel;
import io.kvorum.node.config.AuthSettings;
import io.kvorum.node.config.NodeConfig;
import io.kvorum.node.datadir.DataDirectory;
import io.kvorum.node.datadir.NamedMember;
import io.kvorum.node.transport.limits.Machine;
import io.kvorum.node.transport.tls.PeerTls;
import io.kvorum.node.transport.tls.ServerTls;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.List;
import java.util.Optional;

/// Everything a member needs to run, already validated.
///
/// @param machine what it runs on
/// @param identity its ids and name
/// @param bootstrapMode how it gets its first log entry
/// @param listedMembers the members in `--initial-cluster`, which its data may contradict
/// @param directories where its files are
/// @param peers how it listens to and dials other members
/// @param advertiseClientUrls the client URLs that it publishes
/// @param timing its tick and timeouts
/// @param limits its size and count limits
/// @param memoryRequestBytes the memory that is reserved for it; 0 if unknown
/// @param comparisons when it compares its state with the other members'
/// @param versions the versions that it publishes
/// @param auth how users are authenticated
/// @param audit what the audit log records
/// @param quorumProbeTls how it dials the other members' client URLs
public record MemberConfig(
    Machine machine,
    Identity identity,
    BootstrapMode bootstrapMode,
    List<NamedMember> listedMembers,
    DataDirectory.Directories directories,
    Peers peers,
    List<String> advertiseClientUrls,
    NodeConfig.Timing timing,
    NodeConfig.Limits limits,
    long memoryRequestBytes,
    NodeConfig.Comparisons comparisons,
    Versions versions,
    AuthSettings auth,
    AuditLevel audit,
    Optional<PeerTls> quorumProbeTls) {

  public MemberConfig {
    listedMembers = List.copyOf(listedMembers);
    advertiseClientUrls = List.copyOf(advertiseClientUrls);
  }

  /// A member's identity. That of a data directory never changes.
  public record Identity(long clusterId, long memberId, String name) {}

  /// How a member gets its first log entry.
  public sealed interface BootstrapMode {
    /// A new cluster of exactly these members, all voters: each writes the same first entries.
    record NewCluster(List<NamedMember> members) implements BootstrapMode {
      public NewCluster {
        members = List.copyOf(members);
      }
    }

    /// A running cluster that already lists this member. All data comes from its leader. The
    /// members are the first to dial.
    record Join(List<NamedMember> members) implements BootstrapMode {
      public Join {
        members = List.copyOf(members);
      }
    }

    /// Resumes from an existing log and state.
    ///
    /// @param alone whether the other members are permanently lost (`--force-new-cluster`)
    record Resume(boolean alone) implements BootstrapMode {}
  }

  /// The settings for peer connections.
  ///
  /// @param listen the sockets of the peer port
  /// @param advertiseUrls the advertised peer URLs
  /// @param reusePort whether other processes may listen on the same sockets
  /// @param plain whether the peer port accepts plaintext
  /// @param secure whether the peer port accepts TLS; outgoing connections follow the peer's URL
  /// @param tls if absent, TLS is unavailable in both directions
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

    /// Whether the peer port accepts callers without a certificate.
    public boolean isOpen() {
      return plain
          || tls.flatMap(PeerTls::accepting).filter(ServerTls::requiresCertificate).isEmpty();
    }
  }

  /// The versions that the member reports.
  ///
  /// @param api the version of the etcd API, such as 3.6.11
  /// @param product Kvorum's own version
  public record Versions(String api, String product) {}
}
