package io.kvorum.node.server.cluster.peer;

import io.grpc.Status;
import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.server.status.IncompatiblePeer;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// What is known of one peer's version, and whether this member can work with it.
///
/// A finding lasts only while it recurs. Members that reject each other try again twice a second,
/// so a peer that has been quiet for longer is down or cut off, and may return with another
/// version.
final class PeerCompatibility {
  static final int LIFETIME_SECONDS = 10;

  /// A cause may come from the peer, and goes into a trailer.
  private static final int MAX_CAUSE_LENGTH = 300;

  private final MemberId peer;

  /// Null until the peer has called, or has rejected a call.
  private @Nullable String version;

  /// The last finding about that version, even if it has expired.
  private @Nullable IncompatiblePeer last;

  private int secondsLeft;

  PeerCompatibility(MemberId peer) {
    this.peer = peer;
  }

  /// The cause if a stream between two versions ends with `INVALID_ARGUMENT`.
  static String unreadable(MemberId sender, MemberId receiver, Status status) {
    return "member %s sends a message that member %s cannot read: %s"
        .formatted(sender, receiver, status.getDescription());
  }

  /// Records the peer's version. A finding about another one no longer holds.
  void runs(String told) {
    if (!told.equals(version)) {
      version = told;
      last = null;
      secondsLeft = 0;
    }
  }

  boolean runsAnotherVersion() {
    return version != null && !version.equals(PeerHeaders.VERSION);
  }

  /// Records a finding, and returns it if it is news. The first cause stays while the finding
  /// lasts, because each direction may have its own.
  Optional<IncompatiblePeer> found(String cause) {
    String plain = cause.replaceAll("[^ -~]", "?");
    var finding =
        new IncompatiblePeer(
            peer,
            version == null ? IncompatiblePeer.UNKNOWN_VERSION : version,
            plain.substring(0, Math.min(plain.length(), MAX_CAUSE_LENGTH)));
    boolean isNews = secondsLeft == 0 && !finding.equals(last);
    secondsLeft = LIFETIME_SECONDS;
    if (isNews) {
      last = finding;
    }
    return isNews ? Optional.of(finding) : Optional.empty();
  }

  /// Called every second.
  void tick() {
    secondsLeft = Math.max(0, secondsLeft - 1);
  }

  Optional<IncompatiblePeer> finding() {
    return secondsLeft == 0 ? Optional.empty() : Optional.ofNullable(last);
  }
}
