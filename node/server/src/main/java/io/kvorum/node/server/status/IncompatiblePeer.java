package io.kvorum.node.server.status;

import io.kvorum.node.core.raft.MemberId;

/// A member of this cluster that this member cannot work with.
///
/// @param version the peer's, or [#UNKNOWN_VERSION]
/// @param cause it names both members by their IDs, so that it reads the same on both sides
public record IncompatiblePeer(MemberId id, String version, String cause) {
  /// The version of a member that does not send it.
  public static final String UNKNOWN_VERSION = "unknown";

  public static final String REMEDY =
      "go back to the version that the other members run, and read the changelog for the steps"
          + " between the two versions; restart no other member until then, or the cluster may lose"
          + " its quorum";

  /// The sentence for the logs of both members.
  public String describe(MemberId self, String ownVersion) {
    return "member %s (version %s) cannot work with member %s (version %s): %s"
        .formatted(
            self,
            ownVersion,
            id,
            version.equals(UNKNOWN_VERSION) ? "unknown, 0.1.0 or older" : version,
            cause);
  }
}
