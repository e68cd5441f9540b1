/// The gRPC client: global flags, endpoints, TLS, authentication, retries, watches, and paged reads
/// and batched writes of many keys.
@NullMarked
package io.kvorum.node.ctl.client;

import org.jspecify.annotations.NullMarked;
