/// The operator's Prometheus metrics: the state of each cluster, and the operator's actions.
@NullMarked
package io.kvorum.operator.metrics;

import org.jspecify.annotations.NullMarked;
