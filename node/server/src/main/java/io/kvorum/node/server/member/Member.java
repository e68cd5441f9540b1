package io.kvorum.node.server.member;

import io.kvorum.node.server.cluster.peer.PeerPort;
import io.kvorum.node.server.config.MemberConfig;
import io.kvorum.node.server.listener.ClientListeners;
import io.kvorum.node.server.pipeline.MemberEvents;
import io.kvorum.node.server.status.LocalStatus;
import java.io.IOException;

/// A running member: log, state, consensus, peers and the services clients call.
public interface Member {
  LocalStatus status();

  /// Stops the member and its client ports. A graceful stop first transfers leadership and drains
  /// requests in flight. Blocks until everything is closed. A second call does nothing.
  void close(boolean graceful);

  /// How a member starts.
  interface Start {
    /// Starts slow initialization in the background. If it fails, `start` fails the same way and
    /// reports it.
    default Preparation prepare() {
      return () -> {};
    }

    /// Opens the log and state, starts the stages and the peer service, and returns. The member
    /// opens the client ports later, once it has published its attributes.
    ///
    /// @param port closed by the member
    Member start(MemberConfig config, PeerPort port, ClientListeners listeners, MemberEvents events)
        throws IOException;
  }

  /// Background initialization. Closing waits for it, because an exit halfway would leave files.
  interface Preparation extends AutoCloseable {
    @Override
    void close();
  }
}
