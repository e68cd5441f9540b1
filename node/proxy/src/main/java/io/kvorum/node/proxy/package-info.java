/// Starts the gRPC proxy or the TCP gateway.
@NullMarked
package io.kvorum.node.proxy;

import org.jspecify.annotations.NullMarked;
