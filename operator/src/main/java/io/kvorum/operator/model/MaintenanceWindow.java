package io.kvorum.operator.model;

import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// A weekly window, of at most a day, in which healthy members may be restarted.
public record MaintenanceWindow(
    Set<DayOfWeek> days, LocalTime start, Duration duration, ZoneId zone) {

  /// Whether any window is open. True if there are none.
  public static boolean isOpen(List<MaintenanceWindow> windows, Instant now) {
    return windows.isEmpty() || windows.stream().anyMatch(window -> window.isOpen(now));
  }

  /// When a window next opens, in its own time zone; empty if there are none.
  public static Optional<ZonedDateTime> nextOpening(List<MaintenanceWindow> windows, Instant now) {
    return windows.stream()
        .flatMap(window -> window.openingsAfter(now))
        .min(Comparator.comparing(ZonedDateTime::toInstant));
  }

  /// Today's opening may have passed, so today's weekday is looked at twice.
  private Stream<ZonedDateTime> openingsAfter(Instant now) {
    return IntStream.rangeClosed(0, DayOfWeek.values().length)
        .mapToObj(now.atZone(zone)::plusDays)
        .filter(day -> days.contains(day.getDayOfWeek()))
        .map(day -> day.with(start))
        .filter(opens -> opens.toInstant().isAfter(now));
  }

  private boolean isOpen(Instant now) {
    ZonedDateTime here = now.atZone(zone);
    return Stream.of(here, here.minusDays(1))
        .filter(day -> days.contains(day.getDayOfWeek()))
        .map(day -> day.with(start).toInstant())
        .anyMatch(opens -> !now.isBefore(opens) && now.isBefore(opens.plus(duration)));
  }
}
