/// The only package that uses the internal classes of gRPC and Netty, or intercepts gRPC's frames.
/// Any release of them may break it: `docs/develop/upgrading-grpc.md` says what to check.
@NullMarked
package io.kvorum.node.transport.internals;

import org.jspecify.annotations.NullMarked;
