/// The operator's `/metrics`: how each cluster stands, and what the operator did to it.
@NullMarked
package io.kvorum.operator.metrics;

import org.jspecify.annotations.NullMarked;
