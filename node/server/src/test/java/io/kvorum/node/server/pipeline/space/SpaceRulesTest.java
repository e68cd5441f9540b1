package io.kvorum.node.server.pipeline.space;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.core.disk.DiskBudget;
import io.kvorum.node.core.disk.DiskBudget.Disk;
import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.core.raft.Membership;
import io.kvorum.node.server.pipeline.scheduling.Allowance;
import io.kvorum.node.server.pipeline.scheduling.WriteCost;
import io.kvorum.node.server.pipeline.scheduling.WriteScheduler;
import io.kvorum.node.transport.limits.Flow;
import io.kvorum.node.transport.logging.Protections;
import io.kvorum.testkit.Seeds;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/// The rules for space, on a clock that the test advances.
final class SpaceRulesTest {
  private static final long MEBIBYTE = 1 << 20;
  private static final long TICK_NANOS = 100_000_000;
  private static final int WINDOW_TICKS = 1_200;
  private static final Duration WINDOW = Duration.ofNanos(WINDOW_TICKS * TICK_NANOS);
  private static final long QUOTA = 512 * MEBIBYTE;
  private static final long LIVE = 50 * MEBIBYTE;
  private static final int MEMBERS = 3;

  /// Each member has one client that writes as fast as it may, or now and then pauses. The limit is
  /// either the quota or the disk.
  @Test
  void greedyClients_neitherFillTheStore_norLoseTheWindow_norWaitLong() {
    Seeds.forEach(
        8,
        random -> {
          long valueBytes = random.nextLong(20_000, 200_000);
          boolean isDiskSmall = random.nextBoolean();
          long diskBytes = isDiskSmall ? QUOTA : 100 * QUOTA;
          var pressure = new HistoryPressure(WINDOW, QUOTA);
          var schedulers = new ArrayList<WriteScheduler<Integer>>();
          for (int i = 0; i < MEMBERS; i++) {
            schedulers.add(new WriteScheduler<>(QUOTA, new Protections()));
          }
          var waiting = new HashMap<Integer, WriteScheduler.Ticket<Integer>>();
          var cost = new WriteCost(WriteCost.Kind.LARGE, (int) valueBytes, valueBytes, 0, 0);
          var revisions = new ArrayList<>(List.of(0L));
          long revision = 0;
          long compacted = 0;
          for (int tick = 1; tick < 6 * WINDOW_TICKS; tick++) {
            long history = (revision - compacted) * valueBytes;
            var disk = new Disk(diskBytes - LIVE - history, diskBytes);
            var usage =
                new HistoryPressure.Usage(
                    revision,
                    compacted,
                    LIVE,
                    history,
                    revision * valueBytes,
                    LIVE + history,
                    disk);
            HistoryPressure.Relief relief = pressure.step(tick * TICK_NANOS, usage, false);
            compacted = relief.compactTo().orElse(compacted);
            assertThat(compacted)
                .isLessThanOrEqualTo(revisions.get(Math.max(0, tick - 1 - WINDOW_TICKS)));
            assertThat(LIVE + history).isLessThan(isDiskSmall ? diskBytes / 2 : QUOTA * 85 / 100);
            if (relief.compactTo().isPresent()) {
              assertThat(LIVE + history).isGreaterThan(isDiskSmall ? diskBytes / 3 : QUOTA * 3 / 4);
            }

            var allowance =
                new Allowance(
                    Long.MAX_VALUE,
                    relief.burstBytes() / MEMBERS,
                    relief.bytesPerSecond() / 10,
                    MEMBERS);
            long written = (revision - revisions.get(Math.max(0, tick - 2))) * valueBytes;
            boolean pauses = tick / (WINDOW_TICKS / 2) == 5;
            for (int i = 0; i < MEMBERS; i++) {
              WriteScheduler<Integer> scheduler = schedulers.get(i);
              for (int since : scheduler.tick(allowance, written, true)) {
                assertThat(tick - since).as("ticks of waiting").isLessThan(20);
                scheduler.finish(Objects.requireNonNull(waiting.remove(i)), valueBytes, 0);
                revision++;
              }
              while (!pauses && !waiting.containsKey(i)) {
                var ticket = new WriteScheduler.Ticket<>(tick, Flow.of(this), cost);
                if (scheduler.offer(ticket) == WriteScheduler.Offer.STARTS) {
                  scheduler.finish(ticket, valueBytes, 0);
                  revision++;
                } else {
                  waiting.put(i, ticket);
                }
              }
            }
            revisions.add(revision);
          }
          assertThat(revision * valueBytes).isGreaterThan(isDiskSmall ? QUOTA : 3 * QUOTA);
        });
  }

  @Test
  void diskAlarm_waitsForRoom_andEndsOnlyWellAboveTheMargin() {
    var alarm = new SpaceAlarm(QUOTA, 0);
    long[] freeEachSecond = {99, 99, 101, 99, 99, 99, 101, 149, 149, 151, 151, 101};
    var raised = new StringBuilder("-");
    for (int i = 0; i < freeEachSecond.length; i++) {
      raised.append(
          switch (alarm.step((i + 1) * 10L * TICK_NANOS, 0, disk(freeEachSecond[i]))) {
            case RAISE -> '!';
            case KEEP -> raised.charAt(i);
            case END -> '-';
          });
    }
    assertThat(raised).hasToString("------!!!!---");
  }

  /// The only member's margin is 100 bytes.
  private static DiskBudget disk(long free) {
    var self = new MemberId(1);
    var budget = new DiskBudget(self, 1_000);
    budget.measured(new Disk(free, 800), 0, new Membership(List.of(self), List.of()), 0);
    return budget;
  }

  @Test
  void quotaAlarm_staysUntilTheRejectedWriteFitsWell() {
    var alarm = new SpaceAlarm(1_000, 0);
    alarm.rejected(300, 0);

    assertThat(alarm.step(100 * TICK_NANOS, 690, disk(800))).isEqualTo(SpaceAlarm.Action.KEEP);
    assertThat(alarm.step(200 * TICK_NANOS, 640, disk(800))).isEqualTo(SpaceAlarm.Action.END);
  }
}
