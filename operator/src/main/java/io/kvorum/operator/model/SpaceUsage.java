package io.kvorum.operator.model;

/// How much space a member uses and has. A value that is unknown is 0.
///
/// @param databaseBytes what counts against the quota
/// @param liveBytes what would remain without any history. Upstream etcd can only tell what would
///   remain after a defragmentation.
/// @param diskTotalBytes the size of the data directory's file system; upstream etcd does not tell
/// @param quotaBytes the quota that the member was started with
/// @param oldRevision the newest revision that is older than the retention, unless the operator has
///   compacted it
/// @param defragmented whether the operator has defragmented the member recently, and has not
///   compacted since
public record SpaceUsage(
    long databaseBytes,
    long liveBytes,
    long diskFreeBytes,
    long diskTotalBytes,
    long quotaBytes,
    long oldRevision,
    boolean defragmented) {
  public static final SpaceUsage UNKNOWN = new SpaceUsage(0, 0, 0, 0);

  /// The statistics that a member reports itself.
  public SpaceUsage(long databaseBytes, long liveBytes, long diskFreeBytes, long diskTotalBytes) {
    this(databaseBytes, liveBytes, diskFreeBytes, diskTotalBytes, 0, 0, false);
  }
}
