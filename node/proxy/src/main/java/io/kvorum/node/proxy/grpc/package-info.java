/// The gRPC proxy, like etcd's: forwards the v3 API to members, caches reads, and shares watches
/// and lease renewals between clients.
@NullMarked
package io.kvorum.node.proxy.grpc;

import org.jspecify.annotations.NullMarked;
