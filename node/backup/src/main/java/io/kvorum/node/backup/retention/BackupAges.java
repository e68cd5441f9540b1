package io.kvorum.node.backup.retention;

import io.kvorum.node.backup.catalog.BackupName;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/// Measures the age of backups so that a jump of the clock adds nothing to it.
///
/// The present is the time of the newest backup. An age is the sum of the intervals since, but the
/// longest of them counts only as much as the shortest: it may be a jump, or a time in which no
/// backup was made. In a regular series that changes nothing.
final class BackupAges {

  private BackupAges() {}

  /// Returns the backups that are at most `maxAge` old.
  static List<BackupName> within(Duration maxAge, List<BackupName> newestFirst) {
    var young = new ArrayList<BackupName>();
    if (newestFirst.isEmpty() || maxAge.isZero()) {
      return young;
    }
    long now = newestFirst.getFirst().time().toEpochMilli();
    long earliest = now;
    long longest = 0;
    long shortest = Long.MAX_VALUE;
    young.add(newestFirst.getFirst());
    for (int i = 1; i < newestFirst.size(); i++) {
      BackupName name = newestFirst.get(i);
      long time = name.time().toEpochMilli();
      // A time after that of a later backup is wrong, so it makes no interval.
      long interval = Math.max(0, earliest - time);
      earliest -= interval;
      shortest = Math.min(shortest, interval);
      longest = Math.max(longest, interval);
      long age = Math.min(now - time, now - earliest - longest + (i == 1 ? 0 : shortest));
      if (age <= maxAge.toMillis()) {
        young.add(name);
      }
    }
    return young;
  }
}
