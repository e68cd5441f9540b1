/// Reads the state of a cluster: Kubernetes objects from the caches, and the store from its
/// members.
@NullMarked
package io.kvorum.operator.observe;

import org.jspecify.annotations.NullMarked;
