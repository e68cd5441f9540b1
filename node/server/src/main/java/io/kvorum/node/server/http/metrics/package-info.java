/// A member's Prometheus metrics, under etcd's names.
@NullMarked
package io.kvorum.node.server.http.metrics;

import org.jspecify.annotations.NullMarked;
