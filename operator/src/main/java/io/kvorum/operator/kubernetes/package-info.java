/// What all kinds need of Kubernetes: the client, conditions, Events, and state that outlives a
/// status.
@NullMarked
package io.kvorum.operator.kubernetes;

import org.jspecify.annotations.NullMarked;
