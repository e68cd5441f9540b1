/// Lease deadlines and expiry, which the leader tracks.
@NullMarked
package io.kvorum.node.core.lease;

import org.jspecify.annotations.NullMarked;
