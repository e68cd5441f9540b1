/// The gRPC proxy, as etcd's: forwards API v3 to members, caches reads, and shares watches and
/// lease renewals between clients.
@NullMarked
package io.kvorum.node.proxy.grpc;

import org.jspecify.annotations.NullMarked;
