package io.kvorum.node.server.pipeline.scheduling;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.server.pipeline.scheduling.WriteCost.Kind;
import io.kvorum.node.server.pipeline.scheduling.WriteScheduler.Offer;
import io.kvorum.node.server.pipeline.scheduling.WriteScheduler.Ticket;
import io.kvorum.node.transport.limits.Flow;
import io.kvorum.node.transport.logging.Protections;
import io.kvorum.testkit.Seeds;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class WriteSchedulerTest {
  private static final int MEMBERS = 3;
  private static final int CONNECTIONS = 200;
  private static final long RAFT_BYTES = 32 << 20;
  private static final long SECOND_MICROS = 1_000_000;
  private static final long RATE = 400_000;
  private static final Allowance PACED = new Allowance(Long.MAX_VALUE, 0, RATE / 10.0, MEMBERS);
  private static final Allowance AMPLE = new Allowance(Long.MAX_VALUE, Long.MAX_VALUE, 0, MEMBERS);
  private static final WriteCost SMALL = put(300);
  private static final WriteCost LARGE = put(500_000);

  private final WriteScheduler<String> scheduler = new WriteScheduler<>(1 << 20, new Protections());

  private static WriteCost put(int bytes) {
    return new WriteCost(Kind.storing(bytes), bytes, bytes, 0, 0);
  }

  /// A kind of write: its estimate, and what it really stores.
  private record Load(WriteCost cost, long storedBytes) {
    static Load draw(RandomGenerator random) {
      int bytes = random.nextInt(10_000, 1_000_000);
      return switch (random.nextInt(4)) {
        case 0 -> new Load(SMALL, 200);
        case 1 -> new Load(put(bytes), bytes);
        case 2 -> new Load(new WriteCost(Kind.LARGE, 50, bytes, 1, 0), bytes);
        // The value has grown since the estimate.
        default -> new Load(new WriteCost(Kind.SMALL, 50, 300, 1, 0), bytes / 4);
      };
    }
  }

  /// Three schedulers before one log, in which nothing overtakes. Times are microseconds.
  private static final class Cluster {
    final List<WriteScheduler<Client>> members = new ArrayList<>();
    final PriorityQueue<Event> events = new PriorityQueue<>(Comparator.comparingLong(Event::at));
    final long roundTrip;
    long now;
    long busyUntil;
    long busy;
    long stored;

    /// How many times slower the log is than usual.
    int slowness = 1;

    record Event(long at, Runnable action) {}

    Cluster(Allowance allowance, long roundTrip) {
      this.roundTrip = roundTrip;
      for (int i = 0; i < MEMBERS; i++) {
        members.add(new WriteScheduler<>(RAFT_BYTES, new Protections()));
      }
      tick(allowance, 0);
    }

    void tick(Allowance allowance, long before) {
      long total = stored;
      members.forEach(each -> each.tick(allowance, total - before, true).forEach(Client::start));
      events.add(new Event(now + SECOND_MICROS / 10, () -> tick(allowance, total)));
    }

    void run(long micros) {
      for (long end = now + micros; now < end; ) {
        Event next = events.remove();
        now = next.at();
        next.action().run();
      }
    }

    List<Client> flood(String tenant, int calls, int usedMembers, Load load) {
      return IntStream.range(0, calls)
          .mapToObj(i -> new Client(tenant, i % usedMembers, load, 0))
          .toList();
    }

    /// A connection that makes one write after the other.
    final class Client {
      final WriteScheduler<Client> member;
      final Ticket<Client> ticket;
      final long bytes;
      final long pause;
      long sent;
      long slowest;
      long answers;

      Client(String tenant, int index, Load load, long pause) {
        this.pause = pause;
        member = members.get(index);
        bytes = load.storedBytes();
        ticket = new Ticket<>(this, Flow.ofUser(tenant, tenant, this), load.cost());
        send();
      }

      void send() {
        sent = now;
        if (member.offer(ticket) == Offer.STARTS) {
          start();
        }
      }

      /// The log takes 25,000 small writes or 100 MB a second.
      void start() {
        long work = slowness * (40 + bytes / 100);
        busyUntil = Math.max(busyUntil, now) + work;
        events.add(new Event(busyUntil + roundTrip, () -> answered(work)));
      }

      void answered(long work) {
        busy += work;
        stored += bytes;
        answers++;
        slowest = Math.max(slowest, now - sent);
        member.finish(ticket, bytes, ticket.cost.copies() * bytes).forEach(Client::start);
        events.add(new Event(now + pause, this::send));
      }
    }
  }

  @Test
  void neighbourOfAnyFlood_isAnsweredLongBeforeItsTimeout() {
    Seeds.forEach(
        20,
        random -> {
          var cluster = new Cluster(random.nextInt(4) == 0 ? PACED : AMPLE, 2_000);
          cluster.slowness = random.nextInt(10, 50);
          Load load = Load.draw(random);
          int calls = load.cost().equals(SMALL) ? 50 * CONNECTIONS : CONNECTIONS;
          cluster.flood("a", calls, random.nextInt(MEMBERS) + 1, load);
          cluster.run(60 * SECOND_MICROS);
          var neighbour =
              cluster.new Client("b", random.nextInt(MEMBERS), new Load(SMALL, 100), 10_000);
          cluster.run(20 * SECOND_MICROS);
          assertThat(neighbour.slowest).as("beside %s", load).isLessThan(5 * SECOND_MICROS);
          assertThat(neighbour.answers).isGreaterThan(3);
        });
  }

  @Test
  void secondUser_takesFromTheFirstOnlyWhatItUses() {
    Seeds.forEach(
        20,
        random -> {
          Load load = Load.draw(random);
          var alone = new Cluster(AMPLE, random.nextLong(100_000));
          var shared = new Cluster(AMPLE, alone.roundTrip);
          var _ = shared.new Client("b", 0, new Load(SMALL, 100), SECOND_MICROS / 10);
          for (Cluster cluster : List.of(alone, shared)) {
            cluster.flood("a", 64, 1, load);
            cluster.run(2 * SECOND_MICROS);
          }
          assertThat(shared.stored).isGreaterThan(alone.stored * 95 / 100);
        });
  }

  @Test
  void smallWrite_needsNoLock_whileNobodyWaits() throws Exception {
    ticks(1, AMPLE);
    synchronized (scheduler) {
      var write =
          new FutureTask<>(() -> scheduler.finish(offer("small", SMALL, Offer.STARTS), 300, 0));
      Thread.ofPlatform().start(write);
      assertThat(write.get(2, TimeUnit.MINUTES)).isEmpty();
    }
  }

  @Test
  void loneWriter_keepsTheLogBusy_evenFarFromTheLeader() {
    Seeds.forEach(
        10,
        random -> {
          var cluster = new Cluster(Allowance.UNLIMITED, random.nextLong(50_000));
          cluster.flood("a", 10 * CONNECTIONS, 1, Load.draw(random));
          cluster.run(SECOND_MICROS);

          assertThat(cluster.busy).isGreaterThan(SECOND_MICROS * 93 / 100);
        });
  }

  @Test
  void pacedFloods_storeTheRate_inEqualShares_whateverTheirConnections() {
    Seeds.forEach(
        12,
        random -> {
          var cluster = new Cluster(PACED, 2_000);
          int usedMembers = random.nextInt(MEMBERS) + 1;
          var many = cluster.flood("a", CONNECTIONS, usedMembers, Load.draw(random));
          cluster.flood("b", usedMembers, usedMembers, new Load(put(50_000), 50_000));
          cluster.run(100 * SECOND_MICROS);

          assertThat(cluster.stored).isBetween(95 * RATE, 115 * RATE);
          var answers = many.stream().mapToLong(client -> client.answers).summaryStatistics();
          assertThat(answers.getSum() * many.getFirst().bytes).isBetween(45 * RATE, 62 * RATE);
          assertThat(answers.getMax()).isLessThanOrEqualTo(answers.getMin() * 11 / 10 + 2);
        });
  }

  @Test
  void manyTenants_cannotAllBorrow_andNeitherCanManyCopies() {
    var cluster = new Cluster(PACED, 2_000);
    var copies = new Load(new WriteCost(Kind.LARGE, 900, 10 * RATE, 8, 0), 10 * RATE);
    cluster.flood("copies", 1, 1, copies);
    cluster.run(SECOND_MICROS);
    assertThat(cluster.stored).isZero();
    cluster.run(9 * SECOND_MICROS);
    assertThat(cluster.stored).isEqualTo(10 * RATE);

    for (int i = 0; i < 100; i++) {
      cluster.flood("t" + i, 1, 1, new Load(LARGE, 500_000));
    }
    cluster.run(SECOND_MICROS);
    assertThat(cluster.stored).isLessThan(20 * RATE);
  }

  private Ticket<String> offer(String name, WriteCost cost, Offer expected) {
    var ticket = new Ticket<>(name, Flow.of(this), cost);
    assertThat(scheduler.offer(ticket)).as(name).isEqualTo(expected);
    return ticket;
  }

  private List<String> ticks(int count, Allowance allowance) {
    return IntStream.range(0, count)
        .mapToObj(_ -> scheduler.tick(allowance, 0, true))
        .flatMap(List::stream)
        .toList();
  }

  @Test
  void deletion_isChargedButNotPaced_andAFailedWriteIsRefunded() {
    ticks(1, PACED);
    scheduler.finish(offer("fails", LARGE, Offer.STARTS), 0, 0);
    scheduler.finish(offer("fails again", LARGE, Offer.STARTS), 0, 0);
    scheduler.finish(offer("deletion", put(0), Offer.STARTS), RATE, 0);

    offer("another deletion", put(0), Offer.STARTS);
    offer("large", LARGE, Offer.WAITS_FOR_SPACE);
    offer("small, on the same connection", SMALL, Offer.STARTS);
  }

  @Test
  void hugeDeletion_delaysLaterPutsForASecond() {
    ticks(1, PACED);
    scheduler.finish(offer("deletion", put(0), Offer.STARTS), 100 * RATE, 0);
    scheduler.tick(PACED, 100 * RATE, true);
    offer("large", LARGE, Offer.WAITS_FOR_SPACE);
    assertThat(ticks(10, PACED)).containsExactly("large");
  }

  @Test
  void hugeDeletion_inATransactionThatAlsoPuts_delaysLaterPutsForASecond() {
    ticks(1, PACED);
    scheduler.finish(offer("replacement", SMALL, Offer.STARTS), 100 * RATE, 0);
    scheduler.tick(PACED, 100 * RATE, true);
    offer("small", SMALL, Offer.WAITS_FOR_SPACE);

    assertThat(ticks(10, PACED)).containsExactly("small");
  }

  @Test
  void hugeDeletion_besideACopy_costsASecond_butAGrownValueCostsItsSize() {
    var copy = new WriteCost(Kind.SMALL, 50, 300, 1, 0);
    ticks(1, PACED);
    scheduler.finish(offer("deletion", copy, Offer.STARTS), 100 * RATE, 1);
    scheduler.tick(PACED, 100 * RATE, true);
    var grown = offer("grown", copy, Offer.WAITS_FOR_SPACE);
    assertThat(ticks(10, PACED)).containsExactly("grown");

    scheduler.finish(grown, 10 * RATE, 10 * RATE);
    scheduler.tick(PACED, 10 * RATE, true);
    offer("small", SMALL, Offer.WAITS_FOR_SPACE);
    assertThat(ticks(30, PACED)).isEmpty();
  }

  @Test
  void retry_keepsWhatTheTimedOutWriteHasSaved_forAMinute() {
    var copies = new WriteCost(Kind.LARGE, 50, (2 << 20) + 8 * RATE, 16, 0);
    ticks(1, PACED);
    for (int pause : List.of(WriteScheduler.KEPT_TICKS, 10)) {
      offer("times out", copies, Offer.WAITS_FOR_SPACE);
      assertThat(ticks((int) (7 * copies.storedBytes() / RATE), PACED)).isEmpty();
      assertThat(scheduler.removeIf(_ -> true)).hasSize(1);
      ticks(pause, PACED);
    }
    offer("retry", copies, Offer.WAITS_FOR_SPACE);

    assertThat(ticks((int) (4 * copies.storedBytes() / RATE), PACED)).containsExactly("retry");
  }

  /// A snapshot brings all the bytes that the cluster has ever written.
  @Test
  void debtThatCannotBePaid_isForgotten() {
    scheduler.tick(PACED, 1L << 40, true);
    ticks(1_000, PACED);
    scheduler.finish(offer("first", LARGE, Offer.STARTS), LARGE.storedBytes(), 0);
    offer("next", LARGE, Offer.WAITS_FOR_SPACE);
    assertThat(ticks(10, PACED)).containsExactly("next");
  }

  @Test
  void window_opensWithoutALeader() {
    offer("first", put(1 << 20), Offer.STARTS);
    offer("second", LARGE, Offer.WAITS_IN_QUEUE);
    assertThat(scheduler.tick(Allowance.UNLIMITED, 0, false)).containsExactly("second");
  }
}
