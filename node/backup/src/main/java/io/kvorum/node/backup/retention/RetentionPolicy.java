package io.kvorum.node.backup.retention;

import java.time.Duration;

/// Which full backups to keep. A backup stays if any rule keeps it. Zero turns a rule off, and with
/// all rules off nothing is deleted.
///
/// @param last how many of the newest to keep
/// @param hourly for how many hours to keep the newest of each. Hours without a backup do not
///   count. Days, weeks and months are those of UTC.
public record RetentionPolicy(
    long last, Duration maxAge, long hourly, long daily, long weekly, long monthly) {

  public static final RetentionPolicy KEEP_ALL = new RetentionPolicy(0, Duration.ZERO, 0, 0, 0, 0);
}
