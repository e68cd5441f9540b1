package io.kvorum.suite.faults;

import static io.kvorum.testkit.LocalMember.CLIENT_PORT;
import static io.kvorum.testkit.LocalMember.PEER_PORT;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.proto.etcd.LeaseGrantRequest;
import io.kvorum.node.proto.etcd.LeaseGrpc;
import io.kvorum.suite.history.StoreClient;
import io.kvorum.suite.members.MemberCluster;
import io.kvorum.suite.members.MemberProcess;
import io.kvorum.suite.members.Product;
import io.kvorum.testkit.Await;
import io.kvorum.testkit.Http;
import io.kvorum.testkit.LinkCondition;
import io.kvorum.testkit.LinkProxy;
import io.kvorum.testkit.Loopback;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/// Members whose peer ports move between addresses, as those of Pods do. They know each other by
/// name. Each has its own view of DNS, which changes only when the test publishes the addresses.
final class MovingCluster implements AutoCloseable {

  static final Duration BOUND = Duration.ofMinutes(1);
  private static final Duration CALL_TIMEOUT = Duration.ofSeconds(2);
  private static final long LEASE_SECONDS = 3_600;

  /// What answers at an address that no member of this cluster has.
  enum Stranger {
    /// The connection is refused.
    NOBODY,
    MEMBER_OF_ANOTHER_CLUSTER,
    /// A gRPC server that does not know the peer protocol.
    OTHER_SERVER,
    /// It accepts the connection, and never answers.
    SILENT
  }

  private final Path directory;
  private final List<MemberProcess> members = new ArrayList<>();
  private final Map<MemberProcess, String> addresses = new HashMap<>();
  private final Map<String, LinkProxy> strangers = new HashMap<>();
  private final Map<String, String> acknowledged = new TreeMap<>();
  private final MemberCluster otherCluster;

  /// Where each member's first peer URL leads. No member ever listens there.
  private final String deadEnd = newAddress();

  private final boolean hasDeadEnds;

  /// @param hasDeadEnds whether each member has two peer URLs, of which the first leads nowhere
  MovingCluster(Path directory, int size, boolean hasDeadEnds) throws IOException {
    this.directory = directory;
    this.hasDeadEnds = hasDeadEnds;
    otherCluster =
        MemberCluster.plain(
            Product.KVORUM, Files.createDirectory(directory.resolve("other")), 1, false);
    for (int i = 0; i < size; i++) {
      var member = MemberProcess.named("infra" + i, directory, "infra" + i + ".pod");
      members.add(member);
      addresses.put(member, newAddress());
    }
  }

  static String newAddress() {
    return Loopback.next(PEER_PORT);
  }

  List<MemberProcess> members() {
    return members;
  }

  String addressOf(MemberProcess member) {
    return addresses.getOrDefault(member, "");
  }

  String deadEnd() {
    return deadEnd;
  }

  MemberProcess memberOfOtherCluster() {
    return otherCluster.member(0);
  }

  void start() throws IOException {
    publish();
    members.forEach(this::launch);
    otherCluster.start();
    awaitHealed();
  }

  private void launch(MemberProcess member) {
    String all =
        members.stream()
            .flatMap(each -> peerUrls(each).stream().map(url -> each.name() + "=" + url))
            .collect(Collectors.joining(","));
    member.start(
        member
            .launch()
            .environment("JDK_JAVA_OPTIONS", "-Djdk.net.hosts.file=" + hostsFile(member))
            .with(member.flags("--", true, all, "new").toArray(String[]::new))
            .with("--initial-advertise-peer-urls=" + String.join(",", peerUrls(member)))
            .with("--listen-peer-urls=http://" + addressOf(member) + ":" + PEER_PORT));
  }

  private List<String> peerUrls(MemberProcess member) {
    return hasDeadEnds
        ? List.of("http://" + deadName(member) + ":" + PEER_PORT, member.peerUrl())
        : List.of(member.peerUrl());
  }

  /// Peer URLs are sorted, so this one comes first.
  private static String deadName(MemberProcess member) {
    return "dead." + member.name();
  }

  private Path hostsFile(MemberProcess member) {
    return directory.resolve(member.name() + ".hosts");
  }

  /// Kills these members, and starts them at their new addresses. DNS does not follow yet.
  ///
  /// @param successor what takes each address that is left empty
  void move(Map<MemberProcess, String> moves, Stranger successor) throws IOException {
    List<String> left = moves.keySet().stream().map(this::addressOf).toList();
    moves.keySet().forEach(MemberProcess::close);
    addresses.putAll(moves);
    for (String address : left) {
      occupy(address, successor);
    }
    for (String address : moves.values()) {
      occupy(address, Stranger.NOBODY);
    }
    moves.keySet().forEach(this::launch);
  }

  void occupy(String address, Stranger stranger) throws IOException {
    LinkProxy former = strangers.remove(address);
    if (former != null) {
      former.close();
    }
    if (stranger == Stranger.NOBODY) {
      return;
    }
    int port = stranger == Stranger.OTHER_SERVER ? CLIENT_PORT : PEER_PORT;
    var proxy =
        new LinkProxy(
            new InetSocketAddress(address, PEER_PORT),
            () -> new InetSocketAddress(memberOfOtherCluster().address(), port),
            new LinkCondition(),
            new LinkCondition());
    if (stranger == Stranger.SILENT) {
      proxy.swallow();
    }
    strangers.put(address, proxy);
  }

  /// Gives all members the present addresses.
  void publish() throws IOException {
    for (MemberProcess member : members) {
      publishTo(member, List.of());
    }
  }

  /// Gives one member the present addresses.
  ///
  /// @param stale addresses that every name has too, ahead of the right one
  void publishTo(MemberProcess reader, List<String> stale) throws IOException {
    var lines = new ArrayList<>(List.of("127.0.0.1 localhost"));
    for (MemberProcess member : members) {
      stale.forEach(address -> lines.add(address + " " + member.name() + ".pod"));
      lines.add(addressOf(member) + " " + member.name() + ".pod");
      lines.add(deadEnd + " " + deadName(member));
    }
    Path next = Files.write(directory.resolve("next.hosts"), lines);
    Files.move(next, hostsFile(reader), StandardCopyOption.ATOMIC_MOVE);
  }

  /// Waits until every member has streams to all others, and takes writes and lease renewals. Each
  /// must then have every write that was ever acknowledged.
  void awaitHealed() {
    for (MemberProcess member : members) {
      await(member, "reaches all peers", _ -> activePeers(member) == members.size() - 1);
    }
    for (MemberProcess member : members) {
      String key = "key" + acknowledged.size();
      await(member, "takes a write", client -> client.put(key, member.name()) > 0);
      acknowledged.put(key, member.name());
      await(member, "renews a lease", client -> client.renew(grant(client), CALL_TIMEOUT) > 0);
    }
    for (MemberProcess member : members) {
      var found = new TreeMap<String, String>();
      for (String key : acknowledged.keySet()) {
        await(
            member,
            "reads",
            client -> {
              client
                  .get(key, false)
                  .getKvsList()
                  .forEach(row -> found.put(key, row.getValue().toStringUtf8()));
              return true;
            });
      }
      assertThat(found).as(member.name()).isEqualTo(acknowledged);
    }
  }

  private interface Check {
    boolean passes(StoreClient client) throws IOException;
  }

  private void await(MemberProcess member, String what, Check check) {
    try {
      Await.until(
          member.name() + " " + what,
          BOUND,
          () -> {
            try (var client = new StoreClient(member.endpoint(), CALL_TIMEOUT)) {
              return check.passes(client);
            }
          });
    } catch (AssertionError late) {
      throw new AssertionError(late.getMessage() + "\n" + member.program().errors(), late);
    }
  }

  private static long activePeers(MemberProcess member) throws IOException {
    return Http.get(member.clientUrl() + "/metrics")
        .body()
        .lines()
        .filter(line -> line.startsWith("etcd_network_active_peers{") && line.endsWith(" 1"))
        .count();
  }

  private static long grant(StoreClient client) {
    return LeaseGrpc.newBlockingStub(client.channel())
        .withDeadlineAfter(CALL_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
        .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(LEASE_SECONDS).build())
        .getID();
  }

  @Override
  public void close() {
    members.forEach(MemberProcess::close);
    strangers.values().forEach(LinkProxy::close);
    otherCluster.close();
  }
}
