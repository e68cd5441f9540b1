package io.kvorum.node.agent.backupjob;

import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.MetadataUtils;
import io.kvorum.node.backup.ArchiveException;
import io.kvorum.node.backup.ArchiveException.Reason;
import io.kvorum.node.backup.catalog.BackupManifest;
import io.kvorum.node.cli.command.Invocation;
import io.kvorum.node.client.cluster.Client;
import io.kvorum.node.client.cluster.ClientConfig;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.client.identity.Addressee;
import io.kvorum.node.net.limits.CpuLimit;
import io.kvorum.node.proto.etcd.ClusterGrpc;
import io.kvorum.node.proto.etcd.MaintenanceGrpc;
import io.kvorum.node.proto.etcd.Member;
import io.kvorum.node.proto.etcd.MemberListRequest;
import io.kvorum.node.proto.etcd.StatusRequest;
import io.kvorum.node.proto.etcd.StatusResponse;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/// Chooses the member to read from: a follower that is up to date, or else the leader.
final class FollowerChoice {

  /// The timeout of a small call unless `--command-timeout` is set. Nobody waits for a backup.
  private static final Duration CALL_TIMEOUT = CpuLimit.OF_PROCESS.stretch(Duration.ofSeconds(30));

  /// A Kvorum member answers this header with its version and its feature level in trailers.
  private static final Metadata.Key<String> VERSION =
      Metadata.Key.of("kvorum-version", Metadata.ASCII_STRING_MARSHALLER);

  private static final Metadata.Key<String> FEATURE_LEVEL =
      Metadata.Key.of("kvorum-feature-level", Metadata.ASCII_STRING_MARSHALLER);

  private final ClientConfig.Tls tls;
  private final Duration timeout;
  private final List<ArchiveException> failures = new ArrayList<>();

  private record Candidate(Client client, StatusResponse status, Metadata trailers) {
    boolean isLeader() {
      return status.getLeader() == status.getHeader().getMemberId();
    }

    String clusterId() {
      return Long.toHexString(status.getHeader().getClusterId());
    }
  }

  private FollowerChoice(ClientConfig settings) {
    tls = settings.tls();
    timeout = settings.commandTimeout();
  }

  /// Connects to the cluster. The caller closes the member.
  static RemoteMember choose(ArchiveRun run) throws IOException {
    run.progress("connecting");
    Invocation invocation = run.invocation();
    ClientConfig settings =
        invocation.flags().isSet("command-timeout")
            ? invocation.settings()
            : invocation.settings().withCommandTimeout(CALL_TIMEOUT);
    long expected = run.flags().expectedClusterId();
    Client client;
    try {
      client = invocation.open(settings, Addressee.cluster(expected));
    } catch (ClientFailure e) {
      throw RemoteMember.failure("the store", e.type(), e.text());
    }
    List<Client> members = new ArrayList<>(client.each());
    try {
      RemoteMember chosen = new FollowerChoice(settings).among(members, expected, run::progress);
      members.remove(chosen.client());
      return chosen;
    } finally {
      members.forEach(Client::close);
    }
  }

  /// @param expected the cluster's ID; 0 for any
  private RemoteMember among(List<Client> members, long expected, Consumer<String> progress) {
    var candidates = new ArrayList<Candidate>();
    for (Client member : members) {
      try {
        Candidate candidate = status(member);
        // The connection to a gRPC proxy or a unix socket is accepted whatever is behind it.
        if (expected == 0 || candidate.status().getHeader().getClusterId() == expected) {
          candidates.add(candidate);
        } else {
          String why =
              "it leads to cluster %s, not to %x".formatted(candidate.clusterId(), expected);
          failures.add(RemoteMember.failure(member, Status.UNAVAILABLE.withDescription(why)));
        }
      } catch (StatusRuntimeException e) {
        failures.add(RemoteMember.failure(member, e.getStatus()));
      }
    }
    List<String> clusters = candidates.stream().map(Candidate::clusterId).distinct().toList();
    if (clusters.size() > 1) {
      throw ArchiveFlags.invalid(
          "--endpoints names members of the clusters %s; give those of one".formatted(clusters));
    }
    candidates.sort(Comparator.comparing(Candidate::isLeader));
    for (Candidate candidate : candidates) {
      try {
        var member =
            new RemoteMember(
                candidate.client(),
                origin(candidate),
                tls,
                timeout,
                progress,
                new SnapshotHash(candidate.client()));
        var _ = member.revision();
        return member;
      } catch (StatusRuntimeException e) {
        failures.add(RemoteMember.failure(candidate.client(), e.getStatus()));
      } catch (ArchiveException e) {
        failures.add(e);
      }
    }
    boolean rejects = failures.stream().anyMatch(e -> e.reason() == Reason.REQUEST_REJECTED);
    throw new ArchiveException(
        rejects ? Reason.REQUEST_REJECTED : Reason.STORE_UNAVAILABLE,
        failures.stream().map(ArchiveException::text).collect(Collectors.joining(". ")));
  }

  private Candidate status(Client member) {
    var ask = new Metadata();
    ask.put(VERSION, "?");
    var trailers = new AtomicReference<Metadata>();
    StatusResponse status =
        MaintenanceGrpc.newBlockingStub(member.stream())
            .withDeadlineAfter(timeout)
            .withInterceptors(
                MetadataUtils.newAttachHeadersInterceptor(ask),
                MetadataUtils.newCaptureMetadataInterceptor(new AtomicReference<>(), trailers))
            .status(StatusRequest.getDefaultInstance());
    return new Candidate(
        member, status, Objects.requireNonNullElse(trailers.get(), new Metadata()));
  }

  private BackupManifest.Origin origin(Candidate candidate) {
    List<Member> members =
        ClusterGrpc.newBlockingStub(candidate.client().stream())
            .withDeadlineAfter(timeout)
            .memberList(MemberListRequest.getDefaultInstance())
            .getMembersList();
    String level = Objects.requireNonNullElse(candidate.trailers().get(FEATURE_LEVEL), "");
    return new BackupManifest.Origin(
        candidate.clusterId(),
        candidate.status().getVersion(),
        Objects.requireNonNullElse(candidate.trailers().get(VERSION), ""),
        level.matches("\\d{1,9}") ? Integer.parseInt(level) : 0,
        members.stream().map(Member::getName).sorted().toList(),
        null,
        null);
  }
}
