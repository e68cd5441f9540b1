package io.kvorum.node.server.member;

import io.kvorum.node.server.config.MemberConfig;
import io.kvorum.node.server.front.ClientFront;
import io.kvorum.node.server.peer.PeerPort;
import io.kvorum.node.server.stage.MemberEvents;
import io.kvorum.node.server.status.LocalStatus;
import java.io.IOException;

/// A running member: log, state, consensus, peers and the services clients call.
public interface Member {
  /// What this member knows about itself.
  LocalStatus status();

  /// Stops the member and its client front. Graceful: hands leadership over and lets what is in
  /// flight end first. Blocks until everything is closed; a second call does nothing.
  void close(boolean graceful);

  /// How a member starts.
  interface Start {
    /// Begins, beside the caller, what takes long and every start needs. What fails there fails
    /// again in `start`, and is told there.
    default Preparation prepare() {
      return () -> {};
    }

    /// Opens log and state, starts the stages, serves its peers, and returns; the client front is
    /// opened by the member itself, once it has published itself to the cluster.
    ///
    /// @param port closed by the member
    Member start(MemberConfig config, PeerPort port, ClientFront front, MemberEvents events)
        throws IOException;
  }

  /// Work under way. Closing waits for its end: a process that stopped amid it would leave files.
  interface Preparation extends AutoCloseable {
    @Override
    void close();
  }
}
