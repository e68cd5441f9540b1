/// Traffic between members: the peer port, Raft message streams, and calls to the leader.
@NullMarked
package io.kvorum.node.server.peer;

import org.jspecify.annotations.NullMarked;
