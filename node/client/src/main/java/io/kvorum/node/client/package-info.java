/// The gRPC client of etcd's API: endpoints, channels, TLS, login and typed errors.
@NullMarked
package io.kvorum.node.client;

import org.jspecify.annotations.NullMarked;
