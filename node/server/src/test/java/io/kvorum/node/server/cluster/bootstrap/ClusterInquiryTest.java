package io.kvorum.node.server.cluster.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.datadir.InitialCluster;
import io.kvorum.node.datadir.NamedMember;
import io.kvorum.node.server.cluster.bootstrap.ClusterInquiry.Findings;
import io.kvorum.node.server.cluster.bootstrap.ClusterInquiry.Purpose;
import io.kvorum.node.server.cluster.bootstrap.ClusterInquiry.Timeouts;
import io.kvorum.node.server.cluster.peer.ClusterProbe.Answer;
import io.kvorum.node.server.cluster.peer.DescribedCluster;
import io.kvorum.node.server.cluster.peer.GrpcClusterProbe;
import io.kvorum.node.server.cluster.peer.PeerPort;
import io.kvorum.node.server.cluster.peer.Sidecar;
import io.kvorum.node.server.config.MemberConfig;
import io.kvorum.node.transport.limits.Machine;
import io.kvorum.testkit.Await;
import io.kvorum.testkit.Loopback;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Members that ask each other before they run. With `ENDLESS`, a test that waits for the timeout
/// does not end.
@Timeout(600)
final class ClusterInquiryTest {
  private static final int PORT = 2380;
  private static final Duration BOUND = Duration.ofMinutes(2);
  private static final Duration PAUSE = Duration.ofMillis(10);
  private static final Timeouts ENDLESS =
      new Timeouts(Duration.ofDays(1), Duration.ofMillis(100), PAUSE);
  private static final Purpose NEW_CLUSTER = new Purpose.NewCluster(7);
  private static final Answer KNOWN = known(7, "http://b:2380");
  private static final Answer SILENT = new Answer.Silent(List.of("no answer"), false, true);

  private static InitialCluster cluster(String a, String b, String c) {
    return InitialCluster.parse("a=%s,b=%s,c=%s".formatted(a, b, c), "token");
  }

  private static Answer known(long clusterId, String memberUrl) {
    var member = new NamedMember(1, "name", List.of(memberUrl), false);
    return new Answer.Known(
        URI.create("http://b:2380"),
        new DescribedCluster(clusterId, List.of(member), List.of(), List.of(), "3.6"));
  }

  private static Answer bootstrapping(String name) {
    return new Answer.Bootstrapping(
        7, cluster("http://a:2380", "http://b:2380", "http://c:2380").memberId(name));
  }

  private static Findings inquire(Purpose purpose, Map<String, Answer> answers) {
    return inquire(purpose, ENDLESS, (host, _) -> answers.getOrDefault(host, SILENT));
  }

  /// @param answers by host and deadline
  private static Findings inquire(
      Purpose purpose, Timeouts timeouts, BiFunction<String, Long, Answer> answers) {
    var peers =
        new Bootstrap.Peers() {
          @Override
          public void announceBootstrap(long clusterId, long memberId) {}

          @Override
          public Answer ask(List<URI> urls, long deadlineMillis, Predicate<Answer> isWanted) {
            return answers.apply(urls.getFirst().getHost(), deadlineMillis);
          }
        };
    return new ClusterInquiry(
            peers, cluster("http://a:2380", "http://b:2380", "http://c:2380"), "a", purpose)
        .make(timeouts);
  }

  @Test
  void joiningMember_givesSlowCallsMoreTime_upToALimit() {
    var expired = new Timeouts(Duration.ZERO, Duration.ZERO, PAUSE);
    Findings slow =
        inquire(new Purpose.Join(), expired, (_, millis) -> millis < 20_000 ? SILENT : KNOWN);
    Findings hanging = inquire(new Purpose.Join(), expired, (_, _) -> SILENT);

    assertThat(slow.known()).isNotEmpty();
    assertThat(hanging.known()).isEmpty();
  }

  /// A call that is too short would miss a slow peer's veto.
  @Test
  void joiningMember_givesCallsFourSeconds_afterQuickFailures() {
    var deadlines = new CopyOnWriteArrayList<Long>();
    inquire(
        new Purpose.Join(),
        ENDLESS,
        (host, millis) -> {
          if (host.equals("b")) {
            deadlines.add(millis);
          }
          return deadlines.size() == 4 && host.equals("b")
              ? KNOWN
              : new Answer.Silent(List.of("no host"), false, false);
        });

    assertThat(deadlines).containsExactly(3_000L, 4_000L, 4_000L, 4_000L);
  }

  @Test
  void initialMember_givesCallsFourSeconds_afterAnyFailures() {
    for (Answer failure : List.of(SILENT, new Answer.Silent(List.of("no host"), false, false))) {
      var deadlines = new CopyOnWriteArrayList<Long>();
      inquire(
          NEW_CLUSTER,
          ENDLESS,
          (host, millis) -> {
            if (host.equals("b")) {
              deadlines.add(millis);
            }
            return host.equals("b") && deadlines.size() == 4 ? KNOWN : failure;
          });

      assertThat(deadlines).containsExactly(1_500L, 3_000L, 4_000L, 4_000L);
    }
  }

  @Test
  void silentMember_isNotWaitedFor_onceOthersAgree() {
    assertThat(inquire(new Purpose.Join(), Map.of("b", KNOWN)).known())
        .containsExactly((Answer.Known) KNOWN);
    assertThat(inquire(NEW_CLUSTER, Map.of("b", KNOWN)).known())
        .containsExactly((Answer.Known) KNOWN);
    assertThat(inquire(NEW_CLUSTER, Map.of("b", bootstrapping("b"))).known()).isEmpty();
  }

  /// Until DNS follows, the name `b` leads to this member itself, or to another cluster.
  @Test
  void memberThatReachesAStranger_asksAgain() {
    for (Answer stranger :
        List.of(bootstrapping("a"), new Answer.Bootstrapping(9, 9), known(9, "http://x:2380"))) {
      for (Purpose purpose : List.of(NEW_CLUSTER, new Purpose.Join())) {
        var asked = new AtomicInteger();
        Findings found =
            inquire(
                purpose,
                ENDLESS,
                (host, _) -> {
                  if (host.equals("c")) {
                    return new Answer.Silent(List.of("refused"), true, false);
                  }
                  return asked.incrementAndGet() < 3 ? stranger : KNOWN;
                });

        assertThat(found.known())
            .as("%s, %s", stranger, purpose)
            .containsExactly((Answer.Known) KNOWN);
      }
    }
  }

  @Test
  void joiningMember_thatSpellsAllUrlsDifferently_doesNotWait() {
    var unstarted = new NamedMember(1, "", List.of("http://10.0.0.1:2380"), true);
    var alias =
        new Answer.Known(
            URI.create("http://b:2380"),
            new DescribedCluster(7, List.of(unstarted), List.of(), List.of(), "3.6"));

    assertThat(inquire(new Purpose.Join(), Map.of("b", alias)).known()).containsExactly(alias);
  }

  @Test
  void secondUrl_isAsked_whenTheFirstLeadsBackToThisMember() throws Exception {
    try (var a = new InitialMember();
        var b = new InitialMember()) {
      InitialCluster cluster =
          InitialCluster.parse("a=http://a:2380,b=%s,b=%s".formatted(a.url(), b.url()), "token");
      b.announceBootstrap(7, cluster.memberId("b"));

      assertThat(
              a.start(cluster, "a").get(BOUND.toSeconds(), TimeUnit.SECONDS).majorityBootstraps())
          .isTrue();
    }
  }

  /// It lost its data together with another one, and a third knows them both.
  @Test
  void memberThatKnowsTheCluster_isHeard_thoughAMajorityBootstrapsIt() throws Exception {
    var othersHaveSpoken = new CountDownLatch(1);
    var peers =
        new Bootstrap.Peers() {
          @Override
          public void announceBootstrap(long clusterId, long memberId) {}

          @Override
          public Answer ask(List<URI> urls, long deadlineMillis, Predicate<Answer> isWanted) {
            if (urls.getFirst().getHost().equals("b")) {
              othersHaveSpoken.countDown();
              return bootstrapping("b");
            }
            try {
              othersHaveSpoken.await();
            } catch (InterruptedException e) {
              throw new IllegalStateException(e);
            }
            return KNOWN;
          }
        };
    var slow = new Timeouts(Duration.ofDays(1), BOUND, PAUSE);
    assertThat(
            new ClusterInquiry(
                    peers,
                    cluster("http://a:2380", "http://b:2380", "http://c:2380"),
                    "a",
                    NEW_CLUSTER)
                .make(slow)
                .known())
        .containsExactly((Answer.Known) KNOWN);
  }

  /// A member with nothing but its port.
  private static final class InitialMember implements Bootstrap.Peers, AutoCloseable {
    final InetSocketAddress address =
        new InetSocketAddress(InetAddress.ofLiteral(Loopback.next(PORT)), PORT);
    private final PeerPort port =
        new PeerPort(
            Machine.ofProcess(),
            new MemberConfig.Peers(
                List.of(address), false, List.of(), true, false, Optional.empty()),
            1_500_000);

    String url() {
      return "http://" + address.getHostString() + ":" + PORT;
    }

    CompletableFuture<Findings> start(InitialCluster cluster, String name) {
      return CompletableFuture.supplyAsync(
          () -> {
            announceBootstrap(7, cluster.memberId(name));
            return new ClusterInquiry(this, cluster, name, NEW_CLUSTER).make(ENDLESS);
          },
          Thread.ofVirtual()::start);
    }

    @Override
    public void announceBootstrap(long clusterId, long memberId) {
      port.announceBootstrap(clusterId, memberId);
    }

    @Override
    public Answer ask(List<URI> urls, long deadlineMillis, Predicate<Answer> isWanted) {
      return new GrpcClusterProbe().ask(urls, Optional.empty(), deadlineMillis, isWanted);
    }

    @Override
    public void close() {
      port.close();
    }
  }

  /// As in a mesh: something accepts connections for members that are still to start.
  @Test
  void initialMembersBehindSidecars_needNoLongWait() throws Exception {
    try (var a = new InitialMember();
        var b = new InitialMember();
        var c = new InitialMember();
        var beforeA = new Sidecar(a.address);
        var beforeB = new Sidecar(b.address);
        var beforeC = new Sidecar(c.address)) {
      InitialCluster cluster = cluster(beforeA.url(), beforeB.url(), beforeC.url());
      CompletableFuture<Findings> first = a.start(cluster, "a");
      Await.until("it has asked in vain", BOUND, () -> beforeB.held() > 0 && beforeC.held() > 0);
      assertThat(first).isNotDone();
      CompletableFuture<Findings> second = b.start(cluster, "b");
      CompletableFuture<Findings> third = c.start(cluster, "c");
      for (CompletableFuture<Findings> initialMember : List.of(first, second, third)) {
        assertThat(initialMember.get(BOUND.toSeconds(), TimeUnit.SECONDS).known()).isEmpty();
      }
    }
  }

  /// A machine that is off, or behind a firewall.
  @Test
  void initialMembersBesideAHostThatDropsPackets_needNoLongWait() throws Exception {
    try (var a = new InitialMember();
        var b = new InitialMember();
        var hole = new BlackHole()) {
      InitialCluster cluster = cluster(a.url(), b.url(), hole.url());
      CompletableFuture<Findings> first = a.start(cluster, "a");
      CompletableFuture<Findings> second = b.start(cluster, "b");
      assertThat(first.get(BOUND.toSeconds(), TimeUnit.SECONDS).known()).isEmpty();
      assertThat(second.get(BOUND.toSeconds(), TimeUnit.SECONDS).known()).isEmpty();
    }
  }

  /// An address that answers no packet: its queue of connections is full.
  private static final class BlackHole implements AutoCloseable {
    private final ServerSocket socket =
        new ServerSocket(PORT, 1, InetAddress.ofLiteral(Loopback.next(PORT)));
    private final List<SocketChannel> queued = new ArrayList<>();

    BlackHole() throws IOException {
      for (int i = 0; i < 8; i++) {
        SocketChannel channel = SocketChannel.open();
        channel.configureBlocking(false);
        channel.connect(socket.getLocalSocketAddress());
        queued.add(channel);
      }
    }

    String url() {
      return "http://" + socket.getInetAddress().getHostAddress() + ":" + PORT;
    }

    @Override
    public void close() throws IOException {
      for (SocketChannel channel : queued) {
        channel.close();
      }
      socket.close();
    }
  }
}
