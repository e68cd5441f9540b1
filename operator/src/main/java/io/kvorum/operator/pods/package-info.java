/// Builds a cluster's Kubernetes objects from its spec, as pure functions.
@NullMarked
package io.kvorum.operator.pods;

import org.jspecify.annotations.NullMarked;
