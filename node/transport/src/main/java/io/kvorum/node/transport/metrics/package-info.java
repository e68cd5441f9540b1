/// The Prometheus page, and the metrics of gRPC calls and of the process.
@NullMarked
package io.kvorum.node.transport.metrics;

import org.jspecify.annotations.NullMarked;
