package io.kvorum.node.config;

/// The exit codes of a member. A supervisor uses them to decide what to do next.
public enum ExitCode {
  GRACEFUL(0, "stopped on request, after transferring leadership and finishing open calls", ""),
  REMOVED(
      0,
      "or: this member was removed from its cluster and cannot run again",
      "keep the data directory until you have checked that the cluster has all its data; add a new"
          + " member if you need one"),
  FATAL(1, "bad configuration, or an error that has no code of its own", ""),
  UNKNOWN_FLAG(2, "unknown flag", ""),
  IDENTITY_LOST(
      64,
      "this member's data is lost, or the data belongs to another member: remove"
          + " the member from the cluster and add a new one",
      Remedy.REPLACE),
  OTHER_HISTORY(
      65,
      "other members hold other data, because a data directory was restored, emptied, copied or"
          + " forced into a new cluster by hand; nothing was changed",
      "keep this data directory and those of the other members, because each may hold the only"
          + " copy of some writes; decide which data is right; if a majority serves that data,"
          + " replace the members that it rejects: remove each from the cluster, move its directory"
          + " aside and add a new member; otherwise back up the right directory with `ctl"
          + " save-snapshot`, move all directories aside and restore every member from that file"),
  DAMAGED_LOG(
      66,
      "the write-ahead log is damaged; the message names the file and the offset",
      Remedy.AFTER_DAMAGE),
  DAMAGED_STATE(
      67, "the data directory or the state database is damaged or missing", Remedy.AFTER_DAMAGE),
  NEWER_DATA(
      68,
      "the data or the cluster needs another version of Kvorum: start that version",
      "start the newer version again, or on a new member the version that the others run; nothing was changed"),
  BROKEN_INSTALLATION(
      69,
      "a library is missing or cannot be loaded; the data is not affected",
      "use a complete image or package for this machine's platform; keep the data directory"),
  INTERNAL(
      70,
      "an internal check failed: this is a bug in Kvorum",
      "report it with this log; if it happens again at the next start, " + Remedy.REPLACE),
  CANNOT_LISTEN(
      71,
      "an address cannot be listened on; the data is not affected",
      "the address must belong to this machine and the port must be free: stop the process that uses it, or choose another port"),
  DISK_FULL(
      73, "the disk is full", "free disk space or enlarge the volume, then restart the member"),
  DISK_FAILED(
      74,
      "a disk read, write or fsync failed; the member does not retry it",
      "check or replace the disk, then restart the member; if an acknowledged write was lost, it says so when it starts"),
  OUT_OF_MEMORY(
      75,
      "the process ran out of memory; the data is not affected",
      "raise the memory limit and restart; keep the data directory"),
  NO_PERMISSION(
      77,
      "the data directory may not be read or written",
      "let the member's user read and write the data directory and all files in it, on a file system that is not read-only");

  /// Nested, because constants cannot use fields of their own class.
  private static final class Remedy {
    static final String REPLACE =
        "move the data directory aside and keep it; if a majority of the members is healthy,"
            + " remove this member from the cluster and add a new one; otherwise restore every"
            + " member from the same backup";
    static final String AFTER_DAMAGE =
        REPLACE
            + "; if this directory is the last copy, put it back and start with --ignore-damage to read what is left";
  }

  private final int code;
  private final String meaning;
  private final String remedy;

  ExitCode(int code, String meaning, String remedy) {
    this.code = code;
    this.meaning = meaning;
    this.remedy = remedy;
  }

  /// What the administrator should do; empty if the error message already says it.
  public String remedy() {
    return remedy;
  }

  public int code() {
    return code;
  }

  public String meaning() {
    return meaning;
  }
}
