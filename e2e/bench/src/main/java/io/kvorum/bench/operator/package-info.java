/// Times the operator's changes of a cluster on the local Kubernetes, with either engine.
@NullMarked
package io.kvorum.bench.operator;

import org.jspecify.annotations.NullMarked;
