package io.kvorum.operator.plan;

import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/// A time of the week in which members may be restarted that are well; it is open for a day at
/// most.
public record MaintenanceWindow(Set<DayOfWeek> days, LocalTime start, Duration duration, ZoneId zone) {

  /// Whether one of them is open. Without any it is always time.
  public static boolean isOpen(List<MaintenanceWindow> windows, Instant now) {
    return windows.isEmpty() || windows.stream().anyMatch(window -> window.isOpen(now));
  }

  private boolean isOpen(Instant now) {
    ZonedDateTime here = now.atZone(zone);
    return Stream.of(here, here.minusDays(1))
        .filter(day -> days.contains(day.getDayOfWeek()))
        .map(day -> day.with(start).toInstant())
        .anyMatch(opens -> !now.isBefore(opens) && now.isBefore(opens.plus(duration)));
  }
}
