/// Discovery of the members of a new cluster, by a discovery token or by SRV records.
@NullMarked
package io.kvorum.node.server.cluster.discovery;

import org.jspecify.annotations.NullMarked;
