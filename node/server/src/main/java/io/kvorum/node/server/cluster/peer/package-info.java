/// Traffic between members: the peer port, Raft message streams, and calls to the leader.
@NullMarked
package io.kvorum.node.server.cluster.peer;

import org.jspecify.annotations.NullMarked;
