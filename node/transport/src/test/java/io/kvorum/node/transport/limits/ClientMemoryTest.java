package io.kvorum.node.transport.limits;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Context;
import io.kvorum.node.net.limits.HeapBudget;
import io.kvorum.node.transport.logging.Protections;
import io.kvorum.node.transport.rpc.CallScope;
import io.kvorum.testkit.Seeds;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelPromise;
import io.netty.channel.embedded.EmbeddedChannel;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// The pool, with a clock and checks that the test drives.
final class ClientMemoryTest {
  private static final int MEBIBYTE = 1 << 20;
  private static final long CAPACITY = 16 * MEBIBYTE;

  private static final byte[] ZEROS = new byte[16 * MEBIBYTE];

  private long nowNanos;
  private boolean isHeapFull;
  private final List<Runnable> checks = new ArrayList<>();
  private final ClientMemory memory =
      new ClientMemory(
          new Machine(HeapBudget.ofProcess(), 2, () -> nowNanos, new Protections()),
          CAPACITY,
          checks::add,
          () -> isHeapFull);
  private final List<Client> clients = new ArrayList<>();
  private final List<String> events = new ArrayList<>();

  private final class Client {
    final EmbeddedChannel channel = new EmbeddedChannel();
    final ConnectionMemory connection;
    final ArrayDeque<ChannelPromise> unread = new ArrayDeque<>();

    Client() {
      channel.freezeTime();
      memory.open(channel);
      connection = ConnectionMemory.of(channel);
      clients.add(this);
    }

    CallScope newCall() {
      return CallScope.withoutCancellation(connection);
    }

    Client of(String tenant) {
      var _ = connection.calledBy(tenant, tenant);
      return this;
    }

    Permit ask(String name, long bytes) {
      Permit permit = connection.permit();
      if (permit.tryAcquire(bytes)) {
        events.add(name);
      } else {
        permit.await(bytes, () -> events.add(name), () -> events.add(name + " rejected"));
      }
      return permit;
    }

    Client send(int bytes) {
      connection.write(
          Unpooled.wrappedBuffer(ZEROS, 0, bytes),
          channel.newPromise(),
          (_, written) -> unread.add(written));
      return this;
    }

    void sendInTurn(int bytes) {
      Permit chunk = connection.permit();
      var _ = channel.closeFuture().addListener(_ -> chunk.close());
      chunk.releaseForNextChunk();
      chunk.await(
          bytes,
          () -> {
            send(bytes);
            chunk.close();
          },
          null);
    }

    void read(int slices) {
      for (int i = 0; i < slices && !unread.isEmpty(); i++) {
        unread.remove().setSuccess();
      }
    }
  }

  private void pass(Duration time) {
    nowNanos += time.toNanos();
    for (long tick = Math.min(200, time.toMillis() / ConnectionMemory.TICK_MILLIS);
        tick > 0;
        tick--) {
      for (Client client : clients) {
        client.channel.advanceTimeBy(ConnectionMemory.TICK_MILLIS, TimeUnit.MILLISECONDS);
        client.channel.runPendingTasks();
      }
    }
    List<Runnable> due = List.copyOf(checks);
    checks.clear();
    due.forEach(Runnable::run);
    clients.forEach(client -> client.channel.runPendingTasks());
  }

  @Test
  void lightClient_overtakesAGreedyOne_andSmallWorkNeverWaits() {
    var greedy = new Client();
    Permit first = greedy.ask("first", CAPACITY);
    List<Permit> more = List.of(greedy.ask("a", 12 * MEBIBYTE), greedy.ask("b", 12 * MEBIBYTE));
    Permit light = new Client().ask("light", 13 * MEBIBYTE);
    new Client().ask("small", ClientMemory.FREE_BYTES);

    for (Permit done : List.of(first, more.getFirst(), light)) {
      done.close();
      pass(Duration.ZERO);
    }

    assertThat(events).containsExactly("first", "small", "a", "light", "b");
  }

  @Test
  void workThatFitsOnlyWhenOthersLeave_waits_andHoldsUpNobody() {
    var crowd = new Client();
    crowd.connection.keep(CAPACITY);
    Permit large = new Client().connection.permit();
    assertThat(large.tryAcquire(8 * MEBIBYTE)).isFalse();
    assertThat(new ReadBudget(large).maybeRetry(() -> events.add("large"), null)).isTrue();
    new Client().ask("light", MEBIBYTE);
    pass(Duration.ofSeconds(1));
    assertThat(events).containsExactly("light");

    crowd.channel.close().syncUninterruptibly();
    pass(Duration.ofSeconds(1));

    assertThat(events).containsExactly("light", "large");
  }

  @Test
  void cancelledWork_countsUntilItLeavesItsQueue_andRejectsOnlyItsSender() {
    var flood = new Client().of("flood");
    var call = Context.current().withCancellation();
    var scope = CallScope.of(call, flood.connection, null);
    try (var _ = scope.maybeQueue(CAPACITY / 2)) {
      assertThat(memory.usage().kept()).as("while the connection counts it").isZero();
      call.close();
      flood.channel.close().syncUninterruptibly();
      assertThat(isAdmitted(new Client().of("flood").newCall())).isFalse();
      assertThat(isAdmitted(new Client().of("quiet").newCall())).isTrue();
      assertThat(isAdmitted(scope)).as("to its next queue").isTrue();
    }
    assertThat(memory.usage().kept()).isZero();
    assertThat(isAdmitted(new Client().of("flood").newCall())).isTrue();
  }

  @Test
  void overrunByCancelledWork_closesOnlyItsSender() {
    Client flood = new Client().of("flood");
    Client quiet = new Client().of("quiet");
    try (var _ = flood.newCall().maybeQueue(2 * CAPACITY)) {
      quiet.connection.keep(CAPACITY / 2);
      flood.connection.keep(MEBIBYTE);
      pass(Duration.ZERO);
    }
    assertThat(quiet.channel.isOpen()).isTrue();
    assertThat(flood.channel.isOpen()).isFalse();
  }

  @Test
  void smallCallsThatFillTheHeap_countAsAnOverrun() {
    isHeapFull = true;
    var flood = new Client();
    flood.connection.keep(CAPACITY / 2);
    pass(Duration.ZERO);
    assertThat(flood.channel.isOpen()).isFalse();
  }

  private static boolean isAdmitted(CallScope call) {
    try (var queued = call.maybeQueue(0)) {
      return queued != null;
    }
  }

  @Test
  void fullHeap_letsLargeWorkRunOneAtATime_andClosesNobody() {
    isHeapFull = true;
    Permit first = new Client().ask("first", MEBIBYTE);
    new Client().ask("second", MEBIBYTE);
    new Client().ask("small", Permit.SMALL_BYTES);
    pass(Duration.ofSeconds(30));
    assertThat(events).containsExactly("first", "small");
    first.close();
    pass(Duration.ZERO);
    assertThat(events).endsWith("second");
    assertThat(clients).allMatch(client -> client.channel.isOpen());
  }

  @Test
  void overdraft_byManySmallConnections_closesTheNewest() {
    var early = new Client();
    early.connection.keep(MEBIBYTE / 4);

    List<Client> crowd = Stream.generate(Client::new).limit(200).toList();
    var probe = new Client();
    crowd.forEach(client -> client.connection.keep(MEBIBYTE / 8));
    pass(Duration.ZERO);

    assertThat(crowd.getLast().channel.isOpen()).isFalse();
    assertThat(List.of(early, crowd.getFirst(), probe)).allMatch(client -> client.channel.isOpen());
  }

  @Test
  void wholeMessage_waitsForASlowReader_andHoldsUpNobody() {
    Client slow = new Client().send(12 * MEBIBYTE);
    new Client().connection.permit().awaitWhole(12 * MEBIBYTE, () -> events.add("whole"), null);
    new Client().ask("light", MEBIBYTE);
    pass(Duration.ofSeconds(3));
    assertThat(events).containsExactly("light");

    slow.read(Integer.MAX_VALUE);
    pass(Duration.ofSeconds(1));
    pass(Duration.ofSeconds(1));

    assertThat(events).containsExactly("light", "whole");
  }

  @Test
  void work_isRejectedOnlyAfterItsDeadline() {
    new Client().ask("holder", CAPACITY);
    new Client().ask("waiter", MEBIBYTE);

    pass(ClientMemory.MAX_WAIT.minusMillis(1));
    assertThat(events).containsExactly("holder");
    pass(Duration.ofMillis(1));
    assertThat(events).containsExactly("holder", "waiter rejected");
  }

  @Test
  void stalledConnection_isClosedOnlyWhenOthersWait() {
    Client stalled = new Client().send(7 * MEBIBYTE);
    Client reading = new Client().send(8 * MEBIBYTE);
    pass(Duration.ofHours(1));
    assertThat(stalled.channel.isOpen()).isTrue();

    reading.read(16);
    new Client().ask("waiter", 4 * MEBIBYTE);
    pass(Duration.ofSeconds(1));

    assertThat(events).containsExactly("waiter");
    assertThat(stalled.channel.isOpen()).isFalse();
    assertThat(reading.channel.isOpen()).isTrue();
  }

  @Test
  void pausedUpload_yieldsItsPermit_andIsClosedOnlyIfItsBytesBlockOthers() {
    var writer = new Client();
    var upload = new Upload(writer.connection);
    assertThat(upload.mayRead(3 * MEBIBYTE, () -> {}, () -> {})).isTrue();
    upload.arrived(2 * MEBIBYTE);
    new Client().ask("waiter", CAPACITY);
    new Client().ask("second", CAPACITY);

    pass(Duration.ofSeconds(9));
    assertThat(upload.hasYielded()).isTrue();
    assertThat(events).containsExactly("waiter");
    assertThat(writer.channel.isOpen()).isTrue();
    pass(Duration.ofSeconds(1));
    assertThat(writer.channel.isOpen()).isFalse();
  }

  @Test
  void clientsThatKeepTheirPace_areNeverClosed_andOthersAreServed() {
    Seeds.forEach(20, random -> new ClientMemoryTest().slowCrowd(random));
  }

  @Test
  void crawlingReaders_areClosed_onceNoWorkGetsMemory() {
    Client steady = new Client().send(2 * MEBIBYTE);
    for (int i = 0; i < 30; i++) {
      new Client().sendInTurn(MEBIBYTE);
    }
    new Client().ask("served", 4 * MEBIBYTE);

    for (int i = 0; i < 14; i++) {
      pass(Duration.ofSeconds(1));
      clients.forEach(client -> client.connection.moved(1));
      pass(Duration.ofSeconds(1));
      steady.read(1);
    }

    assertThat(events).containsExactly("served");
    assertThat(steady.channel.isOpen()).isTrue();
  }

  @Test
  void readerThatKeepsAPermit_isMeasuredByItsWholeResponse() {
    var crawling = new Client();
    crawling.ask("long", CAPACITY / 2);
    crawling.connection.owe(1_000 * MEBIBYTE);
    var steady = new Client();
    steady.ask("short", CAPACITY / 2);
    steady.connection.owe(2 * MEBIBYTE);
    new Client().ask("waiter", MEBIBYTE);

    for (int i = 0; i < 20; i++) {
      List.of(crawling, steady).forEach(client -> client.send(MEBIBYTE / 16));
      pass(Duration.ofSeconds(1));
      clients.forEach(client -> client.read(1));
    }

    assertThat(crawling.channel.isOpen()).isFalse();
    assertThat(steady.channel.isOpen()).isTrue();
  }

  /// Slow and stalled readers ask for far more than there is, and writers send nothing.
  private void slowCrowd(RandomGenerator random) {
    var moves = new LinkedHashMap<Client, Runnable>();
    for (int i = random.nextInt(1, 12); i > 0; i--) {
      var reader = new Client();
      for (int stream = random.nextInt(1, 100); stream > 0; stream--) {
        reader.sendInTurn(MEBIBYTE / 4);
      }
      if (random.nextInt(4) > 0) {
        moves.put(reader, () -> reader.read(1 + reader.unread.size() / 8));
      }
      var writer = new Client();
      var upload = new Upload(writer.connection);
      var _ = upload.mayRead(random.nextInt(MEBIBYTE), () -> {}, () -> {});
      var _ = writer.channel.closeFuture().addListener(_ -> upload.release());
    }
    var polite = new Client();
    for (int served = 0; served < 20; served++) {
      try (var _ = polite.ask("served", random.nextInt(16 * MEBIBYTE))) {
        do {
          pass(Duration.ofMillis(random.nextInt(100, 2_000)));
          moves.values().forEach(Runnable::run);
        } while (events.size() == served);
      }
      assertThat(events).containsOnly("served");
      assertThat(moves.keySet()).allMatch(client -> client.channel.isOpen());
    }
  }

  @Test
  void tricklingUploads_yield_beforeOtherWorkIsRejected() {
    var reading = new ArrayList<Upload>();
    for (int i = 0; i < 60; i++) {
      var client = new Client();
      var upload = new Upload(client.connection);
      var _ = client.channel.closeFuture().addListener(_ -> upload.release());
      if (upload.mayRead(MEBIBYTE, () -> reading.add(upload), () -> {})) {
        reading.add(upload);
      }
    }
    new Client().ask("waiter", CAPACITY);

    while (events.isEmpty()) {
      List.copyOf(reading).forEach(upload -> upload.arrived(100));
      pass(Duration.ofMillis(500));
    }

    assertThat(events).containsExactly("waiter");
  }

  @Test
  void busyMember_blamesNoClient_andAClientMayPause() {
    Client paused = new Client().send(14 * MEBIBYTE);
    Permit large = new Client().connection.permit();
    assertThat(large.tryAcquire(12 * MEBIBYTE)).isFalse();
    assertThat(new ReadBudget(large).maybeRetry(() -> events.add("waiter"), null)).isTrue();
    // The event loop gets no turn in this time.
    nowNanos += Duration.ofSeconds(30).toNanos();
    pass(Duration.ofSeconds(9));
    assertThat(paused.channel.isOpen()).isTrue();
    pass(Duration.ofSeconds(2));
    assertThat(paused.channel.isOpen()).isFalse();
    pass(Duration.ZERO);
    assertThat(events).containsExactly("waiter");
  }

  @Test
  void overdraft_closesTheStalledConnection_ratherThanALargerOneThatReads() {
    Client stalled = new Client().send(8 * MEBIBYTE);
    pass(Duration.ofSeconds(1));
    Client reading = new Client().send(14 * MEBIBYTE);
    pass(Duration.ZERO);

    assertThat(stalled.channel.isOpen()).isFalse();
    assertThat(reading.channel.isOpen()).isTrue();
  }

  @Test
  void anyWork_staysWithinTheCapacity_andIsAllGivenBack() {
    Seeds.forEach(50, random -> new ClientMemoryTest().work(random));
  }

  private void work(RandomGenerator random) {
    var open = new ArrayList<Permit>();
    for (int step = 0; step < 300; step++) {
      Client client =
          clients.isEmpty() || random.nextInt(10) == 0
              ? new Client()
              : clients.get(random.nextInt(clients.size()));
      switch (random.nextInt(20)) {
        case 0 -> client.channel.close().syncUninterruptibly();
        case 1, 2 -> pass(Duration.ofSeconds(random.nextInt(20)));
        default -> {
          if (open.isEmpty() || random.nextBoolean()) {
            open.add(client.ask("work", 1L << random.nextInt(26)));
          } else {
            open.remove(random.nextInt(open.size())).close();
          }
        }
      }
      assertThat(memory.usage().reserved())
          .isBetween(0L, CAPACITY + clients.size() * ClientMemory.FREE_BYTES);
    }
    while (!open.isEmpty()) {
      assertThat(open)
          .as("some work can go on")
          .satisfiesAnyOf(
              all -> assertThat(all).anyMatch(each -> !each.isWaiting()),
              _ -> assertThat(memory.usage().waiting()).isZero());
      open.remove(
              open.stream()
                  .filter(each -> !each.isWaiting())
                  .findFirst()
                  .map(open::indexOf)
                  .orElse(0)
                  .intValue())
          .close();
    }
    assertThat(memory.usage()).isEqualTo(new ClientMemory.Usage(0, 0, 0, 0));
  }

  @Test
  void connection_isItsUsers_unlessItServesSeveral() {
    ConnectionMemory connection = new Client().of("a").connection;

    assertThat(connection.calledBy("", "").isAuthenticated()).isFalse();
    assertThat(connection.flow().tenant()).isEqualTo("a");
    for (String tenant : List.of("b", "b", "a")) {
      assertThat(connection.calledBy(tenant, tenant).tenant()).isEqualTo(tenant);
      assertThat(connection.flow().isAuthenticated()).isFalse();
    }
  }

  @Test
  void tenantThatFillsTheAccount_leavesOthersAnEighth() {
    for (int i = 0; i < 200; i++) {
      new Client().of("loud").sendInTurn(MEBIBYTE);
    }
    pass(Duration.ZERO);

    new Client().of("loud").ask("loud", MEBIBYTE);
    new Client().of("quiet").ask("quiet", 2 * MEBIBYTE);
    new Client().of("third").ask("third", MEBIBYTE);

    assertThat(events).containsExactly("quiet");
  }

  @Test
  void tenantWithManySlowConnections_doesNotUseUpAnothersWait() {
    for (int i = 0; i < 200; i++) {
      new Client().of("loud").sendInTurn(MEBIBYTE);
    }
    pass(Duration.ZERO);
    Permit large = new Client().of("quiet").connection.permit();
    assertThat(large.tryAcquire(6 * MEBIBYTE)).isFalse();
    assertThat(new ReadBudget(large).maybeRetry(() -> events.add("quiet"), null)).isTrue();

    for (int second = 1; second < ClientMemory.MAX_WAIT.toSeconds(); second++) {
      pass(Duration.ofSeconds(1));
      int slices = second % 8 == 0 ? 1 : 0;
      clients.forEach(client -> client.connection.moved(1));
      clients.forEach(client -> client.read(slices));
    }

    assertThat(events).containsExactly("quiet");
  }

  @Test
  void overdraft_closesConnectionsOfTheTenantThatHoldsMost() {
    Client quiet = new Client().of("quiet");
    quiet.connection.keep(MEBIBYTE);

    for (int i = 0; i < 200; i++) {
      new Client().of("loud").connection.keep(MEBIBYTE / 8);
    }
    pass(Duration.ZERO);

    assertThat(clients.getLast().channel.isOpen()).isFalse();
    assertThat(quiet.channel.isOpen()).isTrue();
  }

  @ParameterizedTest
  @ValueSource(ints = {4, 12})
  void callersWithoutAUser_doNotUseUpTheEighth(int mebibytes) {
    new Client().send(mebibytes * MEBIBYTE);
    new Client().of("loud").send((16 - mebibytes) * MEBIBYTE);

    new Client().ask("nobody", MEBIBYTE);
    new Client().of("loud").ask("loud", MEBIBYTE);
    new Client().of("quiet").ask("quiet", 2 * MEBIBYTE);

    assertThat(events).containsExactly("quiet");
  }
}
