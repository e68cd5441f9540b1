package io.kvorum.node.core.disk;

/// What a member's disk lacks, so that the member cannot write.
public enum Shortage {
  BYTES("its disk is full", "free some space, or enlarge the volume"),
  INODES("its disk has run out of inodes", "delete files on that file system, or enlarge it"),
  QUOTA("its user's disk quota is used up", "delete files of that user, or raise the quota");

  private final String description;
  private final String advice;

  Shortage(String description, String advice) {
    this.description = description;
    this.advice = advice;
  }

  /// A clause about the member, for log lines, probes and Events.
  public String description() {
    return description;
  }

  public String advice() {
    return advice;
  }
}
