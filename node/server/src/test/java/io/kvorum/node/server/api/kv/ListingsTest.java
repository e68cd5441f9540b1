package io.kvorum.node.server.api.kv;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.core.fakes.MemoryStore;
import io.kvorum.node.core.kv.apply.Committed;
import io.kvorum.node.core.kv.apply.KvStateMachine;
import io.kvorum.node.core.kv.codec.CommandCodec;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.kv.model.Operation;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.model.RangeQuery;
import io.kvorum.node.core.kv.model.RangeResult;
import io.kvorum.node.core.kv.model.ResponseBudget;
import io.kvorum.node.core.kv.read.PageCounts;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.proto.etcd.ResponseHeader;
import io.kvorum.node.server.api.EncodedMarshaller;
import io.kvorum.node.transport.limits.ClientMemory;
import io.kvorum.node.transport.limits.Machine;
import io.kvorum.node.transport.limits.Permit;
import io.kvorum.node.transport.limits.ReadBudget;
import io.kvorum.testkit.Seeds;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Retained views and reading ahead change no byte of a response, and give back what they hold.
final class ListingsTest {

  private static final int KEYS = 1_000;
  private static final int PAGE_KEYS = 100;
  private static final Duration NEVER = Duration.ofDays(1);
  private static final RangeQuery FIRST =
      RangeQuery.of(Bytes.utf8("k"), Bytes.utf8("l")).withLimit(PAGE_KEYS);

  /// A store with keys of 1 kB, and its listings.
  private static final class Member implements AutoCloseable {
    final KvStateMachine kv = KvStateMachine.open(new MemoryStore());
    final ScheduledExecutorService reader = Executors.newSingleThreadScheduledExecutor();
    final ClientMemory memory;
    final Listings listings;
    ReadView view = kv.view();

    Member(long capacity, Duration maxPause) {
      memory = new ClientMemory(Machine.ofProcess(), capacity);
      listings = new Listings(new PageCounts(), memory, maxPause, reader);
      apply(IntStream.range(0, KEYS).mapToObj(number -> put(number, 1_000)).toList());
    }

    void apply(List<Command> commands) {
      var entries = new ArrayList<Committed>();
      for (Command command : commands) {
        long index = kv.appliedIndex() + entries.size() + 1;
        entries.add(new Committed.CommandEntry(index, 1, CommandCodec.encode(index, command)));
      }
      view.close();
      view = kv.apply(entries).view();
    }

    /// Reads a page both ways, and returns the outcome once they are found equal.
    Outcome read(RangeQuery query) {
      Outcome expected = view.range(query, new PageCounts());
      try (Permit room = memory.own().permit()) {
        RangePage page = listings.read(view, query, new ReadBudget(room));
        if (expected instanceof Outcome.Ranged(long revision, RangeResult result)) {
          var found = (Outcome.Ranged) page.outcome();
          var encoded =
              new EncodedRange(
                  header(found.revision()),
                  page.kvs(),
                  found.result().more(),
                  found.result().count());
          assertThat(EncodedMarshaller.bytesOf(encoded))
              .as("%s", query)
              .isEqualTo(ResponseWriter.range(header(revision), result).toByteString());
          assertThat(room.needed()).isGreaterThanOrEqualTo(page.kvs().size());
        } else {
          assertThat(page.outcome()).isEqualTo(expected);
        }
      }
      return expected;
    }

    void awaitReader() {
      CompletableFuture.runAsync(() -> {}, reader).join();
    }

    @Override
    public void close() {
      listings.close();
      view.close();
      assertThat(memory.usage().reserved()).isZero();
      assertThat(view.maybeRetain()).isFalse();
    }
  }

  private static ResponseHeader header(long revision) {
    return ResponseHeader.newBuilder().setRevision(revision).build();
  }

  private static Bytes key(int number) {
    return Bytes.utf8("k" + (KEYS + number));
  }

  private static Command put(int number, int valueBytes) {
    return Command.Put.of(key(number), Bytes.utf8("v".repeat(valueBytes)));
  }

  @Test
  void pages_equalThoseOfTheNewestView_whateverHappensBetweenThem() {
    Seeds.forEach(
        10,
        random -> {
          try (var member = new Member(64 << 20, NEVER)) {
            RangeQuery query = FIRST;
            for (int step = 0; step < 30; step++) {
              query =
                  member.read(query) instanceof Outcome.Ranged ranged && ranged.result().more()
                      ? next(query, ranged, random)
                      : FIRST;
              if (random.nextBoolean()) {
                member.awaitReader();
              }
              if (random.nextBoolean()) {
                member.apply(List.of(change(member.view, random), change(member.view, random)));
              }
            }
          }
        });
  }

  @Test
  void chunksFromLaterViews_makeUpTheWholeResponse() {
    Seeds.forEach(
        10,
        random -> {
          try (var member = new Member(64 << 20, NEVER)) {
            member.apply(
                List.of(
                    new Command.LeaseGrant(7, 60),
                    new Command.Put(key(500), key(0), 7, false, false, false)));
            for (int step = 0; step < 20; step++) {
              compareWithChunks(member, anyTxn(member.view, random), random);
            }
          }
        });
  }

  private static void compareWithChunks(Member member, Command.Txn txn, RandomGenerator random) {
    var scan = new ResponseScan(ResponseBudget.ENDLESS);
    Outcome measured = member.view.txn(txn, scan::measure);
    Outcome whole = member.view.txn(txn, new PageCounts(), ResponseBudget.ENDLESS);
    if (!(whole instanceof Outcome.TxnDone done)) {
      assertThat(measured).isEqualTo(whole);
      return;
    }
    byte[] expected = ResponseWriter.txn(header(1), done).toByteArray();
    scan.arrange(header(1), (Outcome.OperationSuccess) measured);
    assertThat(scan.remainingBytes()).isEqualTo(expected.length);
    long compacted = member.view.compactRevision();
    ByteBuf all = Unpooled.buffer();
    while (scan.remainingBytes() > 0) {
      ByteBuf chunk = Unpooled.buffer(Math.max(scan.largestBytes(), random.nextInt(100_000)));
      if (!scan.maybeFill(member.view, chunk)) {
        assertThat(member.view.compactRevision()).isGreaterThan(compacted);
        return;
      }
      all.writeBytes(chunk);
      member.apply(List.of(change(member.view, random)));
    }
    assertThat(Arrays.mismatch(ByteBufUtil.getBytes(all), expected)).as("%s", txn).isNegative();
  }

  private static Command.Txn anyTxn(ReadView view, RandomGenerator random) {
    List<Operation> reads =
        Stream.<Operation>generate(
                () -> random.nextInt(4) == 0 ? anyTxn(view, random) : anyRange(view, random))
            .limit(random.nextInt(4))
            .toList();
    return new Command.Txn(List.of(), reads, List.of());
  }

  private static RangeQuery anyRange(ReadView view, RandomGenerator random) {
    return new RangeQuery(
        key(random.nextInt(KEYS / 2)),
        random.nextInt(8) == 0 ? Bytes.EMPTY : key(random.nextInt(KEYS)),
        random.nextInt(2) * random.nextLong(300),
        random.nextInt(2) * (view.revision() - random.nextInt(5)),
        List.of(RangeQuery.SortOrder.values()).get(random.nextInt(3)),
        List.of(RangeQuery.SortTarget.values()).get(random.nextInt(2) * random.nextInt(5)),
        random.nextInt(5) == 0,
        random.nextInt(10) == 0,
        new RangeQuery.RevisionFilter(random.nextInt(2) * random.nextLong(KEYS), 0, 0, 0));
  }

  /// Mostly the next page, and sometimes a request that only resembles it.
  private static RangeQuery next(RangeQuery query, Outcome.Ranged page, RandomGenerator random) {
    Bytes last = page.result().kvs().getLast().key();
    int number = Integer.parseInt(last.toString().substring(1)) - KEYS;
    RangeQuery next =
        query
            .withKey(last.next())
            .withRevision(query.revision() > 0 ? query.revision() : page.revision());
    return switch (random.nextInt(12)) {
      case 0, 1 -> next.withKey(key(number + random.nextInt(3)));
      case 2 -> next.withRevision(0);
      case 3 -> next.withLimit(PAGE_KEYS + 1);
      case 4 -> next.withKeysOnly();
      default -> next;
    };
  }

  private static Command change(ReadView view, RandomGenerator random) {
    int number = random.nextInt(KEYS);
    return switch (random.nextInt(20)) {
      case 0 -> new Command.Compact(view.revision());
      case 1, 2, 3, 4 -> new Command.DeleteRange(key(number), key(number + 5), false);
      case 5, 6 -> put(number, 100_000);
      default -> put(number, random.nextInt(2) * 200);
    };
  }

  @Test
  void nextPage_isReadAhead_afterTwoAdjacentOnes() {
    try (var member = new Member(64 << 20, NEVER)) {
      assertThat(heldAfterPageAt(member, 0)).isZero();
      assertThat(heldAfterPageAt(member, PAGE_KEYS)).isPositive();
      assertThat(heldAfterPageAt(member, 4 * PAGE_KEYS)).as("pages were skipped").isZero();
    }
  }

  @Test
  void nextPage_isNotReadAhead_whenMemoryIsShort() {
    try (var member = new Member(512 << 10, NEVER)) {
      assertThat(heldAfterPageAt(member, 0)).isZero();
      assertThat(heldAfterPageAt(member, PAGE_KEYS)).isZero();
    }
  }

  private static long heldAfterPageAt(Member member, int number) {
    assertThat(member.read(FIRST.withKey(key(number)))).isInstanceOf(Outcome.Ranged.class);
    member.awaitReader();
    return member.memory.usage().reserved();
  }

  @Test
  void abandonedListing_releasesItsView() {
    try (var member = new Member(64 << 20, Duration.ZERO)) {
      ReadView listed = member.view;
      assertThat(heldAfterPageAt(member, 0)).isZero();
      member.apply(List.of(put(0, 1)));
      assertThat(listed.maybeRetain()).isFalse();
    }
  }
}
