package io.kvorum.node.storage.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.core.kv.apply.ApplyBounds;
import io.kvorum.node.core.kv.apply.Committed;
import io.kvorum.node.core.kv.apply.Compaction;
import io.kvorum.node.core.kv.apply.KvStateMachine;
import io.kvorum.node.core.kv.codec.CommandCodec;
import io.kvorum.node.core.kv.model.Alarm;
import io.kvorum.node.core.kv.model.AuthCommand;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.kv.model.Compare;
import io.kvorum.node.core.kv.model.Operation;
import io.kvorum.node.core.kv.model.RangeQuery;
import io.kvorum.node.core.kv.model.Tenant;
import io.kvorum.node.core.kv.model.V2Command;
import io.kvorum.node.core.kv.read.ReadView;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Applying needs bounded memory. A process builds states that are larger than its heap, and
/// applies small entries that touch all of them. Whatever holds too much runs out of memory.
@Tag("slow")
final class ApplyMemoryTest {
  private static final int HEAP_BYTES = 12 << 20;
  private static final int STATE_BYTES = 16 << 20;

  /// The share of the heap that the largest request has in a member with 512Mi.
  private static final int REQUEST_BYTES = HEAP_BYTES / 100;

  private static final Bytes ALL = Bytes.utf8("\0");
  private static final int CASES = 12;

  @TempDir Path directory;

  @Test
  void longKeys_fitInTheHeap() throws Exception {
    run(0, 3);
  }

  @Test
  void everyCase_withDrawnSizes_fitsInTheHeap() throws Exception {
    run(3, 6 * CASES);
  }

  private void run(int from, int to) throws IOException, InterruptedException {
    Process child =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx" + HEAP_BYTES,
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-XX:+ExitOnOutOfMemoryError",
                "--enable-native-access=ALL-UNNAMED",
                "-Djava.io.tmpdir=" + directory,
                "-cp",
                System.getProperty("java.class.path"),
                Workload.class.getName(),
                directory.toString(),
                Integer.toString(from),
                Integer.toString(to))
            .redirectErrorStream(true)
            .start();
    String output = new String(child.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(child.waitFor()).as("%s", output).isZero();
  }

  /// One state and its commands.
  static final class Workload {
    private final SplittableRandom random;
    private final RocksStore store;
    private final KvStateMachine kv;
    private final int keyBytes;
    private final String value;
    private final int count;

    public static void main(String[] arguments) {
      for (int seed = Integer.parseInt(arguments[1]);
          seed < Integer.parseInt(arguments[2]);
          seed++) {
        System.out.println("seed " + seed);
        RocksStore store =
            RocksStore.open(Path.of(arguments[0], "state" + seed), StoreSettings.DEFAULT, _ -> {});
        new Workload(store, seed).run(seed % CASES);
        store.close();
      }
    }

    /// The first seeds have the largest rows, which makes them fast.
    private Workload(RocksStore store, int seed) {
      this.store = store;
      random = new SplittableRandom(seed);
      kv = KvStateMachine.open(store, ApplyBounds.within(HEAP_BYTES / 16, 1 << 20));
      keyBytes = seed >= CASES ? size() : seed < 4 ? REQUEST_BYTES : 0;
      value =
          "v".repeat(Math.min(REQUEST_BYTES - keyBytes, seed >= CASES ? size() : REQUEST_BYTES));
      count = STATE_BYTES / (256 + keyBytes + value.length());
    }

    private int size() {
      return REQUEST_BYTES >> random.nextInt(1 + random.nextInt(18));
    }

    private void run(int number) {
      apply(new Command.LeaseGrant(1, 60));
      if (number < 8) {
        applyEach(count, i -> new Command.Put(key(i), Bytes.utf8(value), 1, false, false, false));
      } else if (number < 11) {
        applyEach(
            count,
            i ->
                new V2Command.Set(
                    path(i), false, value, new V2Command.Lifetime(1L << 60, false), 1));
      }
      switch (number) {
        case 0 -> apply(new Command.LeaseRevoke(1));
        case 1, 4 -> apply(new Command.DeleteRange(ALL, ALL, random.nextBoolean()));
        case 2 -> {
          // Long keys take the places of short ones.
          applyEach(count, i -> Command.Put.of(Bytes.utf8("!" + i), Bytes.EMPTY));
          apply(
              txn(
                  1,
                  _ ->
                      RangeQuery.of(ALL, ALL)
                          .withLimit(count)
                          .withSort(RangeQuery.SortOrder.DESCEND, RangeQuery.SortTarget.KEY)));
        }
        case 3 -> {
          apply(new AuthCommand.RoleAdd("a"));
          apply(new AuthCommand.SetTenant("a", new Tenant(Bytes.utf8("k"), 0)));
          apply(txn(3, _ -> txn(3, _ -> anyOperation())));
        }
        case 5 ->
            apply(
                txn(operations(), i -> new Command.Put(key(i), Bytes.EMPTY, 0, true, true, false)));
        case 6 -> apply(txn(operations(), i -> Command.Put.of(key(i), Bytes.EMPTY)));
        case 7 ->
            applyEach(count, i -> new Command.Put(key(i), Bytes.EMPTY, 0, true, false, false));
        case 8 -> applyEach(count, i -> new V2Command.Delete(path(i), false, false, 1));
        case 9 ->
            applyEach(
                count,
                i ->
                    new V2Command.CompareAndDelete(path(i), new V2Command.Expected("other", 0), 1));
        case 10 ->
            apply(
                random.nextBoolean()
                    ? new V2Command.Expire(1L << 61)
                    : new V2Command.Delete("/d", true, true, 1));
        default ->
            applyEach(
                6_000,
                i ->
                    new Command.AlarmRequest(
                        i < 4_000 ? Alarm.Action.ACTIVATE : Alarm.Action.GET,
                        i,
                        Alarm.Type.NO_SPACE));
      }
      try (ReadView view = kv.view()) {
        var _ = view.hash(0);
        apply(new Command.Compact(view.revision()));
      }
      while (new Compaction(store).step(1_000)) {
        // Each call is one step.
      }
    }

    private int operations() {
      return Math.clamp(REQUEST_BYTES / (128 + keyBytes), 1, count);
    }

    private Operation anyOperation() {
      return random.nextInt(4) == 0
          ? new Command.DeleteRange(ALL, ALL, random.nextBoolean())
          : RangeQuery.of(ALL, ALL).withRevision(random.nextInt(2) * (long) count);
    }

    private static Command.Txn txn(int operations, IntFunction<Operation> operation) {
      var everyValue =
          new Compare(ALL, ALL, Compare.Target.VALUE, Compare.Result.NOT_EQUAL, 0, ALL);
      return new Command.Txn(
          List.of(everyValue),
          IntStream.range(0, operations).mapToObj(operation).toList(),
          List.of());
    }

    private Bytes key(int number) {
      return Bytes.utf8("k" + number + "k".repeat(keyBytes));
    }

    private String path(int number) {
      return "/d/" + number + "k".repeat(Math.min(keyBytes, V2Command.MAX_PATH_LENGTH / 2));
    }

    private void apply(Command command) {
      applyEach(1, _ -> command);
    }

    /// Applies in batches that are as large, for this heap, as those of a replay.
    private void applyEach(int commands, IntFunction<Command> command) {
      for (int next = 0; next < commands; ) {
        var batch = new ArrayList<Committed>();
        for (int bytes = 0; next < commands && bytes < HEAP_BYTES / 16 && batch.size() < 1_000; ) {
          byte[] data = CommandCodec.encode(1, command.apply(next++));
          batch.add(new Committed.CommandEntry(kv.appliedIndex() + 1 + batch.size(), 1, data));
          bytes += data.length;
        }
        kv.apply(batch).view().close();
      }
    }
  }
}
