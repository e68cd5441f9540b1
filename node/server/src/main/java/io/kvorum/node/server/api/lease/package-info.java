/// The Lease service, and lease expiry on the leader.
@NullMarked
package io.kvorum.node.server.api.lease;

import org.jspecify.annotations.NullMarked;
