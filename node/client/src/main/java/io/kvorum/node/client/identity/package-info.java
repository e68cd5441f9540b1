/// Checks who answers at an endpoint, before a new connection carries any call. Addresses are
/// reused and DNS is late, so it may be another member, or a member of another cluster.
@NullMarked
package io.kvorum.node.client.identity;

import org.jspecify.annotations.NullMarked;
