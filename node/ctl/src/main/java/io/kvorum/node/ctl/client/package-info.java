/// The gRPC client: global flags, endpoints, TLS, authentication, retries and watches.
@NullMarked
package io.kvorum.node.ctl.client;

import org.jspecify.annotations.NullMarked;
