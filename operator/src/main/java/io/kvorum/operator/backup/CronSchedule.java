package io.kvorum.operator.backup;

import com.cronutils.model.CronType;
import com.cronutils.model.definition.CronDefinitionBuilder;
import com.cronutils.model.time.ExecutionTime;
import com.cronutils.parser.CronParser;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.time.zone.ZoneOffsetTransition;
import java.time.zone.ZoneRules;

/// The times of a five-field cron expression in a time zone, all delayed by the same amount.
///
/// A time in an hour that the zone skips comes when that hour ends. A time in an hour that the zone
/// repeats comes once, unless the expression names every hour. The library only sees local times,
/// because it has neither rule.
final class CronSchedule {

  private static final CronParser PARSER =
      new CronParser(CronDefinitionBuilder.instanceDefinitionFor(CronType.UNIX));

  private static final Duration LONGEST_DELAY = Duration.ofMinutes(5);

  /// The delay stays within this fraction of the time between two starts.
  private static final int DELAYS_PER_PERIOD = 4;

  /// Enough times to see the shortest period of an hour's minutes.
  private static final int SAMPLES = 61;

  private static final LocalDateTime SAMPLES_FROM = LocalDateTime.of(1999, 12, 31, 23, 59);

  private final ExecutionTime times;
  private final boolean everyHour;
  private final ZoneRules zone;
  private final Duration delay;

  /// Parses an expression. `spread` chooses the delay, and may be any number.
  ///
  /// @throws IllegalArgumentException if the expression is malformed or names no date
  CronSchedule(String expression, ZoneId zone, long spread) {
    try {
      this.times = ExecutionTime.forCron(PARSER.parse(expression));
    } catch (IndexOutOfBoundsException e) {
      // The library throws this for a field such as 0-23/.
      throw new IllegalArgumentException("a field is incomplete", e);
    }
    this.everyHour = expression.matches("\\S+ +(\\*|\\*/1|0-23) .*");
    this.zone = zone.getRules();
    this.delay = Duration.ofSeconds(Math.floorMod(spread, longestDelay().toSeconds()));
  }

  private Duration longestDelay() {
    Duration longest = LONGEST_DELAY;
    LocalDateTime time = after(SAMPLES_FROM);
    for (int i = 0; i < SAMPLES; i++) {
      LocalDateTime next = after(time);
      Duration share = Duration.between(time, next).dividedBy(DELAYS_PER_PERIOD);
      longest = share.compareTo(longest) < 0 ? share : longest;
      if (!next.truncatedTo(ChronoUnit.HOURS).equals(time.truncatedTo(ChronoUnit.HOURS))) {
        break;
      }
      time = next;
    }
    return longest;
  }

  /// The first time that is later than `time`.
  Instant next(Instant time) {
    return undelayed(time.minus(delay).truncatedTo(ChronoUnit.SECONDS).plusSeconds(1)).plus(delay);
  }

  /// The first time from `start` on. Each round looks at a stretch in which the offset is constant.
  private Instant undelayed(Instant start) {
    Instant from = start;
    while (true) {
      ZoneOffset offset = zone.getOffset(from);
      LocalDateTime local = after(LocalDateTime.ofInstant(from.minusSeconds(1), offset));
      Instant found = local.toInstant(offset);
      ZoneOffsetTransition change = zone.nextTransition(from.minusSeconds(1));
      if (change != null && change.getInstant().equals(from)) {
        if (skips(change)) {
          return from;
        }
        change = zone.nextTransition(from);
      }
      if (change != null && !found.isBefore(change.getInstant())) {
        from = change.getInstant();
      } else if (everyHour || !isRepeated(local, offset)) {
        return found;
      } else {
        from = found.plusSeconds(1);
      }
    }
  }

  private boolean skips(ZoneOffsetTransition change) {
    return after(change.getDateTimeBefore().minusSeconds(1)).isBefore(change.getDateTimeAfter());
  }

  private boolean isRepeated(LocalDateTime local, ZoneOffset offset) {
    ZoneOffsetTransition change = zone.getTransition(local);
    return change != null && change.getOffsetAfter().equals(offset);
  }

  private LocalDateTime after(LocalDateTime time) {
    return times
        .nextExecution(time.truncatedTo(ChronoUnit.MINUTES).atZone(ZoneOffset.UTC))
        .orElseThrow(() -> new IllegalArgumentException("no date matches it"))
        .toLocalDateTime();
  }
}
