/// The client of a whole cluster: its settings, and failover between endpoints.
@NullMarked
package io.kvorum.node.client.cluster;

import org.jspecify.annotations.NullMarked;
