package io.kvorum.suite.day;

/// The parts of the day, in their order.
enum Phase {
  QUIET("quiet", false),
  BACKUP("backup", false),
  COMPACTION("compaction, defragmentation", false),
  NEW_USER("a new user", false),
  SLOW_FOLLOWER("a follower's syncs take 150 ms", true),
  SLOW_LEADER("the leader's syncs take 150 ms", true),
  DISTANT_FOLLOWER("a follower is 100 ms away, 1 % loss", true),
  PAUSES("a follower pauses for 2 s, the leader for 0.3 s", true),
  FIREWALL("a firewall forgets flows after 45 s", true),
  CROWDED_VOLUME("a follower has 400 MB of 8Gi free", true),
  /// Comes last, because it leaves the clients on other members.
  ROLLING_RESTART("rolling restart", false);

  final String title;
  final boolean isFault;

  Phase(String title, boolean isFault) {
    this.title = title;
    this.isFault = isFault;
  }
}
