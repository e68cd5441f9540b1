/// The requests that Kubernetes' API server sends to its store.
@NullMarked
package io.kvorum.suite.kube;

import org.jspecify.annotations.NullMarked;
