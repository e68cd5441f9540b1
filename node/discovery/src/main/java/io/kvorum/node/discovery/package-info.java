/// The discovery service, `kvorum discovery`: an HTTP server that keeps its tokens in a cluster.
@NullMarked
package io.kvorum.node.discovery;

import org.jspecify.annotations.NullMarked;
