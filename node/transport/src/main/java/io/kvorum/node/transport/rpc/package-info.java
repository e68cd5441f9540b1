/// What members and proxies share about the gRPC API: its methods, its errors and the decoding of
/// requests.
@NullMarked
package io.kvorum.node.transport.rpc;

import org.jspecify.annotations.NullMarked;
